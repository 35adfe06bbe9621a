/* job_queue.verdi as a Spin user would write it: the queue and the bucket are shared variables, and each call is one atomic step.
   N workers, two JOBS, one crash, one redelivery. A worker that crashes may leave its last call in flight; it then runs later, and
   its answer is lost. The services are durable, and being down only delays them, so their crashes are left out. */
#define NOBODY 255
mtype = { None, Receive, Put, Acknowledge }

byte ready[JOBS], received[JOBS], result[JOBS] = NOBODY, writes, objects;
bool accepted[JOBS];
byte inputs, crashes, redeliveries;
mtype late = None; byte late_job, late_by;

#define SAFE(j) (!accepted[j] || ready[j] > 0 || received[j] > 0 || result[j] != NOBODY)
inline put(j, by) { if :: result[j] == NOBODY -> result[j] = by; writes++; objects++ :: else fi; assert(writes == objects) }
inline acknowledge(j) { if :: received[j] > 0 -> received[j]-- :: else fi; assert(SAFE(j)) }
#if JOBS == 2
#define ANY(a, j, then) :: atomic { a[0] > 0 -> j = 0; then } :: atomic { a[1] > 0 -> j = 1; then }
#else
#define ANY(a, j, then) :: atomic { a[0] > 0 -> j = 0; then } :: atomic { a[1] > 0 -> j = 1; then } :: atomic { a[2] > 0 -> j = 2; then }
#endif
#define CRASH(call) d_step { crashes < 1 -> crashes++; if :: call != None -> late = call; late_job = job; late_by = (call == Put -> _pid : 0) :: else fi; job = 0 }

active [N] proctype Worker() {
  byte job;
work:
  if ANY(ready, job, ready[job]--; received[job]++) :: CRASH(Receive); goto work fi;
  if :: d_step { put(job, _pid) } :: CRASH(Put); goto work :: CRASH(None); goto work fi;
  if :: d_step { acknowledge(job); job = 0 } :: CRASH(Acknowledge) :: CRASH(None) fi;
  goto work
}

active [JOBS] proctype Submit() {
  byte job;
  atomic { select (job : 0 .. JOBS - 1); ready[job]++ };
  d_step { accepted[job] = true; assert(SAFE(job)); job = 0 };
end: false
}

active proctype Environment() {
  byte j;
end: do
  :: atomic { redeliveries < 1 -> if ANY(received, j, received[j]--; ready[j]++; redeliveries++; j = 0) :: else fi }
  :: atomic { late == Receive -> if ANY(ready, j, ready[j]--; received[j]++; late = None; j = 0) :: else fi }
  :: d_step { late == Put -> put(late_job, late_by); late = None; late_job = 0; late_by = 0 }
  :: d_step { late == Acknowledge -> acknowledge(late_job); late = None; late_job = 0 }
  od
}
