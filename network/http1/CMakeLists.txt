plumbline_room(network_http1
  DEPS nodes_base nodes_trace nodes_world nodes_fiber LIBS Boost::headers)
