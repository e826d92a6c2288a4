# A server on real sockets, called by the gRPC library of Debian's python3-grpcio. It belongs to
# Debian's own Python.
add_executable(grpcio_server server.cc)
target_link_libraries(grpcio_server PRIVATE plumbline_flags network_http2 real_asio)
add_test(NAME grpcio
  COMMAND /usr/bin/python3 -B grpcio_test.py $<TARGET_FILE:grpcio_server>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
