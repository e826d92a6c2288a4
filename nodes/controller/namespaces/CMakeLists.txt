find_library(ZSTD_LIBRARY zstd REQUIRED)
plumbline_room(nodes_namespaces
  DEPS nodes_base nodes_world nodes_fiber nodes_machine nodes_storage nodes_access nodes_watch
    network_controller nodes_trace
  LIBS ${ZSTD_LIBRARY})
