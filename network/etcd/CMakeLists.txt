plumbline_messages(network_etcd messages)
plumbline_messages(network_etcd_forward forward)
plumbline_messages(network_dkv dkv)

plumbline_messages(network_etcd_admin admin)
target_link_libraries(network_etcd_admin PUBLIC network_etcd)

plumbline_messages(network_etcd_auth auth)
target_link_libraries(network_etcd_auth PUBLIC network_etcd)

plumbline_messages(network_etcd_cluster cluster)
target_link_libraries(network_etcd_cluster PUBLIC network_etcd)

plumbline_messages(network_etcd_lock lock)
target_link_libraries(network_etcd_lock PUBLIC network_etcd)

plumbline_messages(network_etcd_election election)
target_link_libraries(network_etcd_election PUBLIC network_etcd)

plumbline_messages(network_grpc_health health)

# The function of descriptors.h.
set(described messages.proto admin.proto auth.proto downgrade.proto lock.proto election.proto)
list(TRANSFORM described PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
add_custom_command(OUTPUT descriptors.cc
  COMMAND protobuf::protoc --proto_path=${plumbline_SOURCE_DIR} --descriptor_set_out=descriptors.bin
    ${described}
  COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_SOURCE_DIR}/descriptors.cmake
  DEPENDS ${described} descriptors.cmake VERBATIM)
add_library(network_etcd_descriptors STATIC ${CMAKE_CURRENT_BINARY_DIR}/descriptors.cc)
target_link_libraries(network_etcd_descriptors PRIVATE plumbline_flags)
