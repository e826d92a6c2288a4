plumbline_room(scenarios_model DEPS nodes_base nodes_trace nodes_raft nodes_pipeline nodes_hash_ring
  nodes_witness nodes_log nodes_json checker_history LIBS Threads::Threads)
