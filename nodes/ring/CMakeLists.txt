plumbline_room(nodes_ring
  DEPS nodes_hash_ring nodes_quorum nodes_log nodes_storage nodes_fiber nodes_world nodes_trace
    nodes_backup nodes_directory nodes_base network_ring)
