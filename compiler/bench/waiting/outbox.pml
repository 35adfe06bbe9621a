/* outbox.verdi as a Spin user would write it: the table and the topic are shared variables, and each call or transaction is one atomic step.
   N relays, two orders, one crash. A relay that crashes may leave its last call in flight; it then runs later, and its answer is lost. */
mtype = { None, Publish, Remove }

bool order[2], event[2];
byte published[2], crashes;
mtype late = None; byte late_id;

#define CRASH(call, id) d_step { crashes < 1 -> crashes++; late = call; late_id = id; seen[0] = false; seen[1] = false }; goto poll
#define RELAY(id) \
  if \
  :: seen[id] -> \
    if :: d_step { published[id]++ } :: CRASH(Publish, id) :: CRASH(None, 0) fi; \
    if :: d_step { event[id] = false; seen[id] = false } :: CRASH(Remove, id) :: CRASH(None, 0) fi \
  :: else \
  fi

active [N] proctype Relay() {
  bool seen[2];
poll:
  atomic { seen[0] = event[0]; seen[1] = event[1] };
  RELAY(0);
  RELAY(1);
  goto poll
}

active [2] proctype Shop() {
  d_step { order[_pid - N] = true; event[_pid - N] = true };
end: false
}

active proctype Network() {
end: if
  :: d_step { late == Publish -> published[late_id]++; late = None; late_id = 0 }
  :: d_step { late == Remove -> event[late_id] = false; late = None; late_id = 0 }
  fi
}

#define ANNOUNCED(id) (!order[id] || published[id] > 0)
ltl announced { <> [] (ANNOUNCED(0) && ANNOUNCED(1)) }
