// Programs for the browser tests.

/** A world has thousands of possible steps and packets, and a run has hundreds of steps. */
export const LARGE = `system Large {
  message Told(n: int)

  node Peer[40] {
    input Tell(n: int)
    state count: int = 0

    on input Tell(n) when self.index == 0 {
      count := count + 1
      if count % 10 == 0 { broadcast Told(n + count) to Peer }
    }
  }

  invariant few: Peer[0].count < 400
}

check "many steps" Large {
  under async
  domain Tell.n = [n for n in 0..100]
  holds few
}

check "a long run" Large {
  under async
  bound deliver <= 0
  domain Tell.n = [0]
  violates few
}
`;

/** A step changes two entries of a map that does not fit on a line. The third step fails an assertion. */
export const MAP = `system Table {
  node Store {
    input Bump
    state entries: Map<int, int> = map[n: n * 1000 for n in 0..12]

    on input Bump {
      assert entries[2] < 2002
      entries[2] := entries[2] + 1
      entries[20] := 0
    }
  }
}

check "bumps" Table {
  under async
  bound input <= 3
}
`;
