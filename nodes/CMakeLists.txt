foreach(module
    base base/json trace world fiber
    raft raft/witness log machine storage replica client
    service/access service/backup service/diagnosis service/directory service/forward service/front
      service/lease service/raft_front service/salvage service/startup service/watch
    map map/survey
    etcd etcd/gateway etcd/locks etcd/mvcc etcd/survey
    controller controller/cache controller/cache_client controller/namespaces controller/survey
    partition partition/client partition/host partition/pipeline partition/placement
      partition/planner partition/state_store partition/survey partition/two_phase
    ring ring/discovery ring/hash_ring ring/http ring/quorum)
  add_subdirectory(${module})
endforeach()
