plumbline_room(scenarios_invariants DEPS nodes_raft nodes_log nodes_replica plumbline_sim
  scenarios_run)
