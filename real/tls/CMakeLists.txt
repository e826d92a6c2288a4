find_package(OpenSSL 3 REQUIRED)
plumbline_room(real_tls DEPS nodes_base nodes_world real_asio LIBS OpenSSL::SSL)
