foreach(room base trace world fiber storage machine mvcc lease watch hash_ring quorum raft log
    witness ring_http discovery
    cache cache_client client replica forward gateway locks etcd ring access namespaces controller
    placement two_phase pipeline state_store partition_host partition_client partition
    directory salvage)
  add_subdirectory(${room})
endforeach()
