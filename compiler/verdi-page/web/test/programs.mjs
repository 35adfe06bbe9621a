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

/** The nodes choose their first state, and then make calls. */
export const CALLS = `system Counter {
  node Db {
    state value: int in [0, 10]
    on call Read: int { value }
    on call Write(n: int) { value := n }
  }

  node Worker[2] {
    state done: bool = false

    on start {
      let value = await Db.Read
      await Db.Write(value + 1)
      done := true
    }
  }

  invariant nothing_is_lost: Db.value % 10 >= count(w in Worker if w.done)
}

check "both additions count" Counter { under async }
`;

/** A read misses a write that was answered. */
export const STALE_READ = `system Register {
  node Store {
    input  Read | Write(value: int)
    output Value(value: int) | Written
    state value: int = 0
    on input Read { output Value(value) }
    on input Write(fresh) { value := fresh; output Written }
  }
}

system Hasty {
  message Copy(value: int)
  node Primary {
    input  Write(value: int)
    output Written
    on input Write(value) { send Copy(value) to Backup; output Written }
  }
  node Backup {
    input  Read
    output Value(value: int)
    state value: int = 0
    on input Read { output Value(value) }
    on message Copy(fresh) { value := fresh }
  }
}

check "reads see writes" Hasty {
  under async
  bound input <= 2
  clients 2
  domain Write.value = [1]
  linearizable as Register
}
`;

/** A string that looks like the markup of the page and of its explanations. */
export const ODD_STRING = '"a   `b` step 1 </script><b>c</b>"';

export const SAYS_ODD_STRING = `system Says {
  node A {
    input Go
    state said: string = ""
    on input Go { said := ${ODD_STRING} }
  }
  invariant silent: A.said == ""
}
check "it is silent" Says { under async }
`;

/** A thread waits for a row that its own other transaction has locked. */
export const SELF_LOCK = `use std.services.{Database, Isolation}

system SelfLock {
  node Db = Database<string, int>(ReadCommitted)
  node App {
    on start {
      let outer = await Db.Begin
      await Db.Write(outer, "a", 1)
      let inner = await Db.Begin
      await Db.Write(inner, "a", 2)
      await Db.Commit(outer)
    }
  }
}

check "it never gets stuck" SelfLock { under async; holds deadlock_free }
`;

/** A string that would reverse the text after it. */
export const REVERSING = SAYS_ODD_STRING.replace(ODD_STRING, '"abc\\u{202e}def"');

/** The body of a request that looks like markup, and has a word that fits no panel. */
export const ODD_REQUEST = `</script><b>${'x'.repeat(150)}</b>`;

/** A server that repeats a request when its connection is lost. */
const SHOP = `
  const charge = () => fetch("http://" + process.env.BANK + "/charges", { method: "POST", body: "${ODD_REQUEST}" });
  require("http").createServer(async (request, response) => {
    if (request.method === "POST") await charge().catch(charge).catch(() => (response.statusCode = 502));
    response.end();
  }).listen(process.argv[1], "127.0.0.1");
`;

/** A model that tries only once, and plays the bank for that server. */
export const RETRIES = `system Checkout {
  node Bank {
    on call Charge { }
  }
  node Shop {
    input Buy
    output Paid | Failed
    on input Buy {
      sleep 1ms
      if await Bank.Charge within 5s != None { output Paid } else { output Failed }
    }
  }
}

check "it tries once" Checkout { under flaky; bound input <= 1; bound drop <= 1 }

program "a shop" for Checkout {
  node Shop runs ${JSON.stringify(`node -e '${SHOP}' {port}`)} {
    env BANK = "{Bank}"
    input Buy = "POST /buy"
    output Paid = "200 ..."
    output Failed = "502 ..."
  }
  node Bank is http {
    call Charge = "POST /charges ${ODD_REQUEST}" { _ = "200 {}" }
  }
}
`;

/** The invariant is false only between two of the check's own ticks. */
export const SHORTER_TICK = `system Window {
  node App { state began: Time = now }
  invariant whole: App.now == App.began || App.now >= App.began + 2s
}

check "window" Window { under async; clocks }
`;

/** Both invariants are true, but their induction lacks that the first field is zero too. */
export const NOT_INDUCTIVE = `system Shifter {
  node Pipe {
    input Shift
    state first: int = 0
    state middle: int = 0
    state last: int = 0

    on input Shift {
      last := middle
      middle := first
      first := first * 2
    }
  }

  inductive invariant last_is_zero: Pipe.last == 0
  inductive invariant middle_is_zero: Pipe.middle == 0
}

check "zeros" Shifter { under async }
`;

/** The first check ends at once, and the second has 2^40 worlds. */
export const SWITCHES = `system Switches(n: int) {
  node Board {
    input Flip(at: int)
    state lit: Set<int> = set[]

    on input Flip(at) when at < n { lit.insert(at) }
  }

  invariant fits: Board.lit.len() <= n
}

check "few" Switches(2) {
  under async
  domain Flip.at = [at for at in 0..2]
  holds fits
}

check "many" Switches(40) {
  under async
  domain Flip.at = [at for at in 0..40]
  holds fits
}
`;

/** Every world has a long list of its own, so the search soon fills the memory. */
export const HOARD = `system Hoard {
  node Store {
    input Add
    state items: List<int> = [n for n in 0..50000]

    on input Add { items[0] := items[0] + 1 }
  }

  invariant small: Store.items[0] < 1000000
}

check "hoards" Hoard {
  under async
  bound input <= 1000000
  holds small
}
`;
