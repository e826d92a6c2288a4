foreach(room campaign cli client cluster explain nemesis processes processes/launch run spec
    stores/controller stores/etcd stores/invariants stores/map stores/model stores/partition
    stores/procedures stores/raft stores/repairs stores/ring subjects/command
    subjects/command/crash_points subjects/command/reproducer subjects/common
    subjects/common/assertions subjects/common/failures subjects/common/test_results
    subjects/compose subjects/maelstrom subjects/script subjects/script/simulated swarm system
    testbed workload)
  add_subdirectory(${room})
endforeach()
