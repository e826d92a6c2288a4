plumbline_room(real_asio
  DEPS nodes_base nodes_trace nodes_world nodes_fiber nodes_directory
  LIBS Boost::headers Threads::Threads)
