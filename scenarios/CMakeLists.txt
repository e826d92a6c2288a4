foreach(room spec cluster client workload system nemesis run invariants stores/raft stores/map
    stores/etcd stores/controller stores/ring stores/partition procedures repairs explore model
    assertions test_results programs/failures programs crash_points compose servers commands cli
    testbed)
  add_subdirectory(${room})
endforeach()
