# What shortens the build of all targets that are defined by now (docs/internals/contributing.md).

# Stores and seeded runs spend little time in these targets. They are still optimised a little,
# because the linker may take their copy of a template for the whole program.
set(cold_targets
  plumbline plumbd plumbctl plumbline_reports checker_explain checker_verdict scenarios_cli
  scenarios_campaign scenarios_explain scenarios_swarm scenarios_nemesis scenarios_run
  scenarios_spec scenarios_system scenarios_testbed scenarios_map scenarios_mvcc
  scenarios_controller scenarios_ring scenarios_mvcc_referee scenarios_partition
  scenarios_procedures scenarios_maelstrom scenarios_subjects scenarios_repairs reports_story
  real_browse nodes_diagnosis nodes_startup nodes_controller_survey nodes_etcd_survey
  nodes_map_survey nodes_partition_survey real_command_line real_console scenarios_processes
  scenarios_launch scenarios_script real_plumbd nodes_discovery nodes_salvage network_etcd_admin
  network_etcd_auth network_etcd_cluster network_etcd_election network_etcd_lock
  scenarios_reproducer)

# These are compiled as two units, so that a change of one file waits for half of them.
set(large_targets nodes_etcd plumbline_reports)

set(empty_source ${plumbline_BINARY_DIR}/generated/empty.cc)
file(CONFIGURE OUTPUT ${empty_source} CONTENT "")

function(targets_below folder out)
  get_directory_property(found DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  get_directory_property(subfolders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(subfolder IN LISTS subfolders)
    targets_below(${subfolder} below)
    list(APPEND found ${below})
  endforeach()
  set(${out} ${found} PARENT_SCOPE)
endfunction()

add_custom_target(precompiled_headers)

function(add_precompiled_header name options is_pic has_replica)
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${empty_source})
  add_dependencies(precompiled_headers ${name})
  target_link_libraries(${name} PRIVATE plumbline_flags nlohmann_json::nlohmann_json
    protobuf::libprotobuf-lite)
  target_compile_options(${name} PRIVATE ${options})
  target_precompile_headers(${name} PRIVATE ${plumbline_SOURCE_DIR}/cmake/precompiled.hpp)
  if(options STREQUAL "-O0" AND BUILD_TESTING)
    target_link_libraries(${name} PRIVATE GTest::gmock rapidcheck)
    target_precompile_headers(${name} PRIVATE <gmock/gmock.h> <rapidcheck.h>)
  endif()
  if(has_replica)
    add_dependencies(${name} network_wire_messages_headers)
    target_precompile_headers(${name} PRIVATE [["nodes/replica/replica.h"]])
  endif()
  if(has_replica AND options STREQUAL "-O0")
    target_precompile_headers(${name} PRIVATE [["sim/world.h"]] ${headers_of_quick_build})
  endif()
  # The result contains the paths of this checkout, so ccache must not give it to another one.
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ${is_pic} UNITY_BUILD OFF
    CXX_COMPILER_LAUNCHER ${plumbline_SOURCE_DIR}/cmake/sum_headers.sh)
endfunction()

# Targets share a precompiled header if they agree in optimisation, sanitizers and -fPIC. For
# the services of the Raft stores, it also has the headers of a replica and its groups.
function(use_precompiled_header target)
  get_property(linked TARGET ${target} PROPERTY LINK_LIBRARIES)
  get_property(type TARGET ${target} PROPERTY TYPE)
  get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
  get_property(is_pic TARGET ${target} PROPERTY POSITION_INDEPENDENT_CODE SET)
  list(FILTER options INCLUDE REGEX "^-O|^-fsanitize=")
  list(REMOVE_DUPLICATES options)
  set(has_replica 0)
  set(with_replica "nodes_(replica|etcd|controller|partition)|real_(plumbd|partition)")
  string(APPEND with_replica "|scenarios_(raft|map|mvcc)")
  # The quick build has too few units to pay for a second header.
  if(";${linked};" MATCHES ";(${with_replica});" OR (PLUMBLINE_QUICK AND options STREQUAL "-O0"))
    set(has_replica 1)
  endif()
  # Generated messages are compiled without the sanitizers, unlike the header.
  if(type MATCHES "STATIC_LIBRARY|EXECUTABLE" AND (plumbline_flags IN_LIST linked OR
     (protobuf::libprotobuf-lite IN_LIST linked AND NOT PLUMBLINE_SANITIZE)))
    string(REGEX REPLACE "[;=]" "" name "precompiled${options}-pic${is_pic}-replica${has_replica}")
    if(NOT TARGET ${name})
      add_precompiled_header(${name} "${options}" ${is_pic} ${has_replica})
    endif()
    target_precompile_headers(${target} REUSE_FROM ${name})
  endif()
endfunction()

if(PLUMBLINE_QUICK)
  include(cmake/quick.cmake)
elseif(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT PLUMBLINE_SANITIZE)
  # clang needs as long for -O1 as for -O2.
  set(level -O1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # The C++ library asks to unroll some loops, which this level does not do.
    set(level -Oz -Wno-pass-failed)
  endif()
  set_property(TARGET ${cold_targets} APPEND PROPERTY COMPILE_OPTIONS ${level})
  set_property(TARGET ${cold_targets} PROPERTY PLUMBLINE_COLD ON)
  foreach(target IN LISTS large_targets)
    get_target_property(sources ${target} SOURCES)
    list(LENGTH sources count)
    math(EXPR half "(${count} + 1) / 2")
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE ${half})
  endforeach()
endif()
plumbline_private_options($<$<BOOL:$<TARGET_PROPERTY:PLUMBLINE_COLD>>:-g0>)

if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  targets_below(${plumbline_SOURCE_DIR} targets)
  foreach(target IN LISTS targets)
    use_precompiled_header(${target})
  endforeach()
endif()
