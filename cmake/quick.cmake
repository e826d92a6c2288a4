# The preset `quick`: the shortest build whose seeds still run at a useful speed.

# Only these are optimised. They keep the flags of the release build, which therefore finds them in
# ccache.
set(hot_targets plumbline_sim nodes_base nodes_fiber nodes_world nodes_raft nodes_replica
  network_http2)

set(headers_of_quick_build [["scenarios/run/sim_run.h"]] [["scenarios/workload/client_loop.h"]])

# merge_modules(name pattern...): the libraries whose names match are compiled as one unit, so that
# their headers and templates are compiled once. Their targets stay, and link the merged library.
function(merge_modules name)
  list(JOIN ARGN | pattern)
  set(merged merged_${name})
  add_library(${merged} STATIC EXCLUDE_FROM_ALL)
  add_dependencies(${merged} generated_headers)
  list(FILTER cold_targets INCLUDE REGEX "^(${pattern})$")
  foreach(module IN LISTS cold_targets)
    get_target_property(type ${module} TYPE)
    if(NOT type STREQUAL "STATIC_LIBRARY")
      continue()
    endif()
    foreach(property LINK_LIBRARIES INCLUDE_DIRECTORIES COMPILE_DEFINITIONS)
      get_property(values TARGET ${module} PROPERTY ${property})
      set_property(TARGET ${merged} APPEND PROPERTY ${property} ${values})
    endforeach()
    get_target_property(sources ${module} SOURCES)
    get_target_property(own_folder ${module} BINARY_DIR)
    set(kept ${empty_source})
    foreach(source IN LISTS sources)
      # The rule that embeds a file exists only while a target of its folder uses the result.
      cmake_path(IS_PREFIX own_folder ${source} is_embedded)
      if(is_embedded)
        list(APPEND kept ${source})
      else()
        target_sources(${merged} PRIVATE ${source})
      endif()
    endforeach()
    set_target_properties(${module} PROPERTIES SOURCES "${kept}" DISABLE_PRECOMPILE_HEADERS ON)
    # A program that needs one of the modules gets all, and so needs the libraries of all.
    target_link_libraries(${module} INTERFACE $<LINK_ONLY:${merged}>)
    target_link_libraries(${merged} INTERFACE ${module})
  endforeach()
endfunction()

macro(find_cold_targets)
  targets_below(${plumbline_SOURCE_DIR} cold_targets)
  list(REMOVE_ITEM cold_targets ${hot_targets} wrong_clock)
endmacro()

find_cold_targets()
merge_modules(messages "network_(controller|dkv|etcd|forward|grpc|partition|ring|wire_).*")
merge_modules(layers "nodes_(trace|json|witness|log|machine|client|backup|directory|origin)"
  "network_(wire|http1|model)")
merge_modules(services "nodes_(storage|access|diagnosis|forward|front|lease|raft_front|salvage)"
  "nodes_(startup|watch|map)")
merge_modules(etcd "nodes_(etcd.*|gateway|locks|mvcc|discovery)")
merge_modules(controller "nodes_(controller.*|cache.*|namespaces|ring.*|hash_ring|quorum)")
merge_modules(partition "nodes_(partition.*|pipeline|placement|planner|state_store|two_phase)")
# The checkers share a namespace, in which their local names would collide, and so do most
# scenarios. Each unit therefore mixes them. `plumbd` needs none of these units.
merge_modules(testbed1 checker_linear "scenarios_(spec|client|workload|system|nemesis)")
merge_modules(testbed2 checker_history "scenarios_(run|processes|launch|script)")
merge_modules(testbed3 checker_formats "scenarios_(campaign|explain|swarm|model)")
merge_modules(testbed4 checker_txn "scenarios_(invariants|maelstrom|subjects)")
merge_modules(testbed5 checker_mvcc "scenarios_mvcc.*")
merge_modules(testbed6 checker_guarantees scenarios_raft scenarios_procedures scenarios_repairs)
merge_modules(testbed7 plumbline_checker checker_namespaces scenarios_controller)
merge_modules(testbed8 checker_verdict scenarios_partition)
merge_modules(testbed9 checker_explain scenarios_ring plumbline_reports)
merge_modules(testbed10 checker_sessions scenarios_map scenarios_cli)
find_cold_targets()

set_property(TARGET ${cold_targets} APPEND PROPERTY COMPILE_OPTIONS -O0 -w)
# Without optimisation, the C++ library would turn on its own checks.
set_property(TARGET ${cold_targets} APPEND PROPERTY COMPILE_DEFINITIONS PLUMBLINE_QUICK=1
  _GLIBCXX_NO_ASSERTIONS)
set_property(TARGET ${cold_targets} PROPERTY PLUMBLINE_COLD ON)
set_property(TARGET ${cold_targets} PROPERTY POSITION_INDEPENDENT_CODE)

# The linker takes the first copy of a template for the whole program.
list(TRANSFORM hot_targets REPLACE ".+" "$<TARGET_FILE:\\0>")
target_link_options(plumbline PRIVATE ${hot_targets})

install(CODE [[message(FATAL_ERROR "the quick build is slow; install build/release instead")]]
  ALL_COMPONENTS)
