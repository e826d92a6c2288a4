# A server on real sockets, called by the gRPC library of Debian's python3-grpcio.
add_executable(grpcio_server server.cc)
target_link_libraries(grpcio_server PRIVATE plumbline_flags network_http2 real_asio)
plumbline_script(grpcio $<TARGET_FILE:grpcio_server>)
