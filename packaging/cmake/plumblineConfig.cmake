# find_package(plumbline [COMPONENTS checker testbed embed partition]) makes a target
# plumbline::NAME for each component. Without components it makes the first two.

include(CMakeFindDependencyMacro)

set(_plumbline_wanted ${plumbline_FIND_COMPONENTS})
if(NOT _plumbline_wanted)
  set(_plumbline_wanted checker testbed)
endif()
foreach(_plumbline_one IN LISTS _plumbline_wanted)
  if(_plumbline_one MATCHES "^(checker|testbed|embed|partition)$")
    set(plumbline_${_plumbline_one}_FOUND TRUE)
  elseif(plumbline_FIND_REQUIRED_${_plumbline_one})
    set(plumbline_FOUND FALSE)
    set(plumbline_NOT_FOUND_MESSAGE
      "plumbline has no component ${_plumbline_one}; it has checker, testbed, embed and partition")
    return()
  endif()
endforeach()

find_dependency(nlohmann_json)
include(${CMAKE_CURRENT_LIST_DIR}/checker.cmake)

# Each component uses modules of those before it.
# xxHash and CLI11 are compiled into the libraries.
if(plumbline_testbed_FOUND OR plumbline_embed_FOUND OR plumbline_partition_FOUND)
  find_dependency(Threads)
  find_dependency(Boost 1.81 COMPONENTS context)
  find_dependency(fmt)
  find_dependency(SQLite3)
  find_dependency(ZLIB)
  find_package(Protobuf CONFIG QUIET)
  if(NOT Protobuf_FOUND)
    find_dependency(Protobuf)
  endif()
  include(${CMAKE_CURRENT_LIST_DIR}/testbed.cmake)
endif()

if(plumbline_embed_FOUND OR plumbline_partition_FOUND)
  find_dependency(OpenSSL 3)
  include(${CMAKE_CURRENT_LIST_DIR}/embed.cmake)
endif()

if(plumbline_partition_FOUND)
  include(${CMAKE_CURRENT_LIST_DIR}/partition.cmake)
endif()
