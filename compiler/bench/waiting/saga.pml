/* saga.verdi as a Spin user would write it. A call is one atomic step; a call that times out, or whose caller crashes, is lost, has
   run, or stays pending and runs later. A duplicate is one more pending call. N shops, at most TIMEOUTS and CRASHES, one duplicate.
   The services are durable, so their crashes are left out. As in the Verdi check, the timer `compensate` counts as a timeout. */
mtype = { New, Running, Confirmed, Cancelling, Cancelled }
#define WAREHOUSE 0
#define BANK 1
typedef Order { mtype status = New; bool done[2]; bool undone[2]; byte late_do[2]; byte late_undo[2] }
Order o[N];
byte timeouts, crashes, duplicates;
#define me o[_pid]

inline check(i) {
  assert(o[i].status != Confirmed || o[i].done[0] && o[i].done[1]);
  assert(o[i].status != Cancelled || !o[i].done[0] && !o[i].done[1])
}
#define MAY(i, s) !o[i].undone[s]
inline run_do(i, s) { if :: MAY(i, s) -> o[i].done[s] = true :: true fi; check(i) }
inline run_undo(i, s) { o[i].done[s] = false; o[i].undone[s] = true; check(i) }
inline maybe_copy(pending) { if :: duplicates < 1 -> duplicates++; pending++ :: true fi }
inline gives_up(calls) { if :: timeouts < TIMEOUTS -> timeouts++ :: crashes < CRASHES -> crashes++ fi; calls++; maybe_copy(calls) }

active [N] proctype Shop() {
  me.status = Running;
  if :: atomic { maybe_copy(me.late_do[WAREHOUSE]); run_do(_pid, WAREHOUSE); if :: me.done[WAREHOUSE] :: else -> me.status = Cancelling; goto cancel fi }
     :: atomic { gives_up(me.late_do[WAREHOUSE]); me.status = Cancelling; goto cancel } fi;
  if :: atomic { maybe_copy(me.late_do[BANK]); run_do(_pid, BANK);
          if :: me.done[BANK] -> me.status = Confirmed; check(_pid); goto end :: else -> me.status = Cancelling fi }
     :: atomic { gives_up(me.late_do[BANK]); me.status = Cancelling } fi;
cancel:
  atomic { timeouts < TIMEOUTS -> timeouts++ };
  if :: atomic { maybe_copy(me.late_undo[BANK]); run_undo(_pid, BANK) }
     :: atomic { gives_up(me.late_undo[BANK]); goto cancel } fi;
  if :: atomic { maybe_copy(me.late_undo[WAREHOUSE]); run_undo(_pid, WAREHOUSE); me.status = Cancelled; check(_pid) }
     :: atomic { gives_up(me.late_undo[WAREHOUSE]); goto cancel } fi;
end: false
}

active [N] proctype Late() {
#define k (_pid - N)
end: do
  :: atomic { o[k].late_do[0] > 0 -> o[k].late_do[0]--; run_do(_pid - N, 0) }
  :: atomic { o[k].late_do[1] > 0 -> o[k].late_do[1]--; run_do(_pid - N, 1) }
  :: atomic { o[k].late_undo[0] > 0 -> o[k].late_undo[0]--; run_undo(_pid - N, 0) }
  :: atomic { o[k].late_undo[1] > 0 -> o[k].late_undo[1]--; run_undo(_pid - N, 1) }
  od
}
