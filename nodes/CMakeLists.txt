foreach(module
    base base/json trace world fiber
    raft raft/witness log machine storage replica client
    service/access service/backup service/directory service/forward service/front service/lease
      service/raft_front service/salvage service/watch
    map
    etcd etcd/gateway etcd/locks etcd/mvcc
    controller controller/cache controller/cache_client controller/namespaces
    partition partition/client partition/host partition/pipeline partition/placement
      partition/planner partition/state_store partition/two_phase
    ring ring/discovery ring/hash_ring ring/http ring/quorum)
  add_subdirectory(${module})
endforeach()
