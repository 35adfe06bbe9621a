/* wallet.verdi as a Spin user would write it: the database is shared variables, and
   each SQL statement is one atomic step. N requests, at most CRASH crashes, and one lost connection.

   A crash of a request may leave its last statement in flight, so a crash has two forms: before or after that statement.
   It is coarser than the Verdi model: there is no state between a statement and its answer, and no queue of waiters. */
#ifndef CRASH
#define CRASH 0
#endif
#define NOBODY 255

bool has_row; byte balance;        /* committed, in tens */
byte owner = NOBODY;               /* holds the lock of the row */
bool open[N]; bool wrote; byte written;
bool paid[N]; byte total;          /* total is the sum of paid */
byte crashes, disconnects;

inline close(t) { open[t] = false; if :: owner == t -> owner = NOBODY; wrote = false; written = 0 :: else fi }
#define FREE (owner == NOBODY || owner == _pid || !open[_pid])
#if CRASH
#define OR_CRASH :: d_step { crashes < CRASH -> crashes++; seen = 0 }; goto gone
#else
#define OR_CRASH
#endif

active [N] proctype Request() {
  byte seen; bool committed;
  if :: open[_pid] = true OR_CRASH fi;
  if :: d_step { (owner == NOBODY || !wrote || !open[_pid]) ->          /* INSERT ... ON CONFLICT DO NOTHING */
          if :: open[_pid] && !has_row -> owner = _pid; wrote = true; written = 0 :: else fi }
  OR_CRASH fi;
  if :: d_step { (FREE || !has_row) ->                                  /* SELECT ... FOR UPDATE */
          if :: open[_pid] && owner == _pid -> seen = written
             :: open[_pid] && owner != _pid && has_row -> owner = _pid; seen = balance
             :: else fi }
  OR_CRASH fi;
  if :: d_step { FREE ->                                                /* upsert */
          if :: open[_pid] -> owner = _pid; wrote = true; written = seen + 1 :: else fi; seen = 0 }
  OR_CRASH fi;
  if :: d_step {                                                        /* COMMIT */
          committed = open[_pid];
          if :: committed && owner == _pid && wrote -> has_row = true; balance = written :: else fi;
          close(_pid); assert(balance >= total) }
  OR_CRASH fi;
  d_step { if :: committed -> paid[_pid] = true; total++ :: else fi; committed = false; assert(balance >= total) };
#if CRASH
  if :: d_step { crashes < CRASH -> crashes++; total = total - paid[_pid]; paid[_pid] = false } fi;
#endif
gone: end: false
}

#if CRASH
active proctype Faults() {
  byte t;
end: do
  :: d_step { crashes < CRASH -> crashes++; for (t : 0 .. N - 1) { close(t) }; t = 0 }
  :: atomic { disconnects < 1 -> select (t : 0 .. N - 1);
       if :: open[t] -> disconnects++; close(t) :: else fi; t = 0 }
  od
}
#endif
