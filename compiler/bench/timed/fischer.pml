/* fischer.verdi in discrete time. TICK and WAIT, the pause, are in microseconds. */
#define DELAY (100000 / TICK)
#define PAUSE (WAIT / TICK)

/* A process waits in one of the first three phases. In the others, its request or answer is in flight. */
mtype = { Idle, Pausing, Inside, IsFree, Free, Taken, Write, Written, IsOwner, Won, Lost, Clear, Cleared };
mtype phase[3] = Idle;
/* The ticks until the pause is over, or until the packet must arrive. */
int left[3];
byte owner, inside;

#define GO(next, ticks) phase[_pid] = next; left[_pid] = ticks
#define AT(it) (phase[_pid] == it)

active [3] proctype process() {
  do
  :: d_step { AT(Idle) -> GO(IsFree, DELAY) }
  :: d_step { AT(IsFree) -> GO((owner == 0 -> Free : Taken), DELAY) }
  :: d_step { AT(Free) -> GO(Write, DELAY) }
  :: d_step { AT(Write) -> owner = _pid + 1; GO(Written, DELAY) }
  :: d_step { AT(Written) -> GO(Pausing, PAUSE) }
  :: d_step { AT(Pausing) && left[_pid] == 0 -> GO(IsOwner, DELAY) }
  :: d_step { AT(IsOwner) -> GO((owner == _pid + 1 -> Won : Lost), DELAY) }
  :: d_step { AT(Won) -> inside++; assert(inside <= 1); GO(Inside, 0) }
  :: d_step { AT(Inside) -> inside--; GO(Clear, DELAY) }
  :: d_step { AT(Clear) -> owner = 0; GO(Cleared, DELAY) }
  :: d_step { AT(Taken) || AT(Lost) || AT(Cleared) -> GO(Idle, 0) }
  od
}

#define MAY_WAIT(p) (left[p] > 0 || phase[p] == Idle || phase[p] == Pausing || phase[p] == Inside)
#define AGE(p) left[p] = (left[p] > 0 -> left[p] - 1 : 0)

active proctype time() {
  do
  :: d_step { MAY_WAIT(0) && MAY_WAIT(1) && MAY_WAIT(2) -> AGE(0); AGE(1); AGE(2) }
  od
}
