foreach(room base trace world fiber storage machine mvcc lease watch hash_ring quorum raft log
    cache client replica forward etcd ring access namespaces controller
    partition)
  add_subdirectory(${room})
endforeach()
