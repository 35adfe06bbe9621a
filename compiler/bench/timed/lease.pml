/* lease.verdi in discrete time. TICK and WAIT, the grace period, are in microseconds. */
#define DELAY (100000 / TICK)
#define LATE (100000 / TICK)
#define RETRY (500000 / TICK)
#define TERM (2000000 / TICK)
#define GRACE (WAIT / TICK)

/* A client sleeps in one of the first two phases. In the others, its request or answer is in flight. */
mtype = { Idle, Inside, Acquire, Granted, Refused };
mtype phase[2] = Idle;
/* The ticks until the client must wake up, or until the packet must arrive. */
int left[2] = RETRY + LATE;
/* The ticks until the server may grant the lease again. */
int expires;
byte inside;

#define GO(next, ticks) phase[_pid] = next; left[_pid] = ticks
#define AT(it) (phase[_pid] == it)

active [2] proctype client() {
  do
  :: d_step { AT(Idle) && left[_pid] <= LATE -> GO(Acquire, DELAY) }
  :: d_step { AT(Acquire) && expires > 0 -> GO(Refused, DELAY) }
  :: d_step { AT(Acquire) && expires == 0 -> expires = TERM + GRACE; GO(Granted, DELAY) }
  :: d_step { AT(Refused) -> GO(Idle, RETRY + LATE) }
  :: d_step { AT(Granted) -> inside++; assert(inside <= 1); GO(Inside, TERM + LATE) }
  :: d_step { AT(Inside) && left[_pid] <= LATE -> inside--; GO(Idle, RETRY + LATE) }
  od
}

active proctype time() {
  do
  :: d_step { left[0] > 0 && left[1] > 0 -> left[0]--; left[1]--; expires = (expires > 0 -> expires - 1 : 0) }
  od
}
