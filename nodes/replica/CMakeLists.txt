find_library(ZSTD_LIBRARY zstd REQUIRED)
plumbline_room(nodes_replica DEPS nodes_base nodes_trace nodes_world nodes_fiber nodes_machine nodes_raft nodes_log network_wire
  nodes_witness nodes_client LIBS ${ZSTD_LIBRARY})
