plumbline_room(real_partition
  DEPS nodes_partition nodes_partition_client nodes_startup real_asio real_meters)
add_library(plumbline::partition ALIAS real_partition)
