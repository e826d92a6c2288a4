# One library per module: links follow the rules in tests/tidy/dependency_rules.txt.

find_package(Threads REQUIRED)

add_library(plumbline_flags INTERFACE)
target_compile_features(plumbline_flags INTERFACE cxx_std_23)

# Options for the sources of this project, which never reach a project that uses it.
function(plumbline_private_options)
  if(PROJECT_IS_TOP_LEVEL)
    target_compile_options(plumbline_flags INTERFACE "$<BUILD_INTERFACE:${ARGN}>")
  else()
    add_compile_options(${ARGN})
  endif()
endfunction()

if(PROJECT_IS_TOP_LEVEL)
  # What clang-tidy needs of a build (./dev test lint).
  add_custom_target(generated_headers)
  plumbline_private_options(-Wall -Wextra -Wpedantic -Wno-missing-field-initializers
    -Wnon-virtual-dtor -Wimplicit-fallthrough)
  target_include_directories(plumbline_flags INTERFACE $<BUILD_INTERFACE:${plumbline_SOURCE_DIR}>)
else()
  # The warnings that another project chooses are about its own code.
  plumbline_private_options(-w)
  target_include_directories(plumbline_flags SYSTEM INTERFACE ${plumbline_SOURCE_DIR})
endif()
target_include_directories(plumbline_flags SYSTEM INTERFACE
  $<BUILD_INTERFACE:${plumbline_BINARY_DIR}/generated>)
if(PLUMBLINE_WERROR)
  plumbline_private_options(-Werror)
endif()
plumbline_private_options(-fno-omit-frame-pointer -g1 -ffile-prefix-map=${plumbline_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ raises these falsely in the standard library's own headers at -O2.
  plumbline_private_options(-Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow
    -Wno-stringop-overread -Wno-dangling-pointer)
  # It suspects each function that takes a temporary and returns a reference.
  plumbline_private_options(-Wno-dangling-reference)
  # It collects its garbage only above 1 GiB, which saves time in large units.
  plumbline_private_options(--param=ggc-min-heapsize=1048576)
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # There a source counts as a header, whose classes must not have members of local types.
  plumbline_private_options(-Wno-subobject-linkage)
endif()
target_compile_definitions(plumbline_flags INTERFACE PLUMBLINE_VERSION="${PROJECT_VERSION}")
# Replays and campaigns tell builds apart by it, and not each compiler asks for it.
target_link_options(plumbline_flags INTERFACE LINKER:--build-id)
# With LTO, mold lists its temporary objects as inputs, so each build would link again.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
endif()
# PLUMB_ASSERT and the invariants stay on in every build; only the standard's assert() goes with NDEBUG.
if(PLUMBLINE_SANITIZE)
  # Checks of each access that are left out take a third of the build. The address sanitizer reports
  # a null pointer as well.
  target_compile_options(plumbline_flags INTERFACE
    -fsanitize=${PLUMBLINE_SANITIZE} -fno-sanitize=null,vptr,object-size -fno-sanitize-recover=all)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND PLUMBLINE_SANITIZE MATCHES "address")
    # Otherwise each call searches frames that are never released: those of fibers that are dropped
    # while they wait.
    target_compile_options(plumbline_flags INTERFACE -fsanitize-address-use-after-return=never)
  endif()
  target_link_options(plumbline_flags INTERFACE -fsanitize=${PLUMBLINE_SANITIZE})
  target_compile_definitions(plumbline_flags INTERFACE PLUMBLINE_SANITIZED=1)
endif()

# In programs of tests, what takes time and tells nothing about the tested code. `debug` is for
# debuggers.
if(PLUMBLINE_SANITIZE)
  set(spared -fno-sanitize=alignment)
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(spared -g0)
endif()
plumbline_private_options($<$<BOOL:$<TARGET_PROPERTY:PLUMBLINE_TEST>>:${spared}>)

set(PLUMBLINE_WOVEN_DIR "")
if(PLUMBLINE_PLANTS)
  include(cmake/weave.cmake)
  target_compile_definitions(plumbline_flags INTERFACE PLUMBLINE_PLANTS=1)
elseif(PLUMBLINE_MUTANTS)
  # tools/mutants/draw.py writes these copies. The glob makes CMake notice a new draw.
  set(PLUMBLINE_WOVEN_DIR ${plumbline_BINARY_DIR}/woven)
  file(GLOB_RECURSE mutated CONFIGURE_DEPENDS ${PLUMBLINE_WOVEN_DIR}/*.cc)
endif()

# The files of the module in `folder` whose names match `pattern`. A subfolder belongs to the module
# unless it has a CMakeLists.txt of its own.
function(plumbline_module_files out folder pattern)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${folder} ${folder}/${pattern})
  file(GLOB_RECURSE modules RELATIVE ${folder} ${folder}/*/CMakeLists.txt)
  list(TRANSFORM modules REPLACE "CMakeLists.txt$" "")
  foreach(module IN LISTS modules)
    list(FILTER found EXCLUDE REGEX "^${module}")
  endforeach()
  list(TRANSFORM found PREPEND ${folder}/)
  set(${out} ${found} PARENT_SCOPE)
endfunction()

# The sources of the current module. In the plants build, copies with plants replace some of them.
function(plumbline_sources out)
  plumbline_module_files(found ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
  set(result "")
  foreach(file IN LISTS found)
    file(RELATIVE_PATH relative ${plumbline_SOURCE_DIR} ${file})
    if(PLUMBLINE_WOVEN_DIR AND EXISTS ${PLUMBLINE_WOVEN_DIR}/${relative})
      set(file ${PLUMBLINE_WOVEN_DIR}/${relative})
    endif()
    list(APPEND result ${file})
  endforeach()
  set(${out} ${result} PARENT_SCOPE)
endfunction()

# All presets except `debug` compile the sources of a folder as one file, in half the time. Names in
# unnamed namespaces must therefore be unique within a folder: otherwise Unity/unity_0_cxx.cxx
# reports a redefinition. `./dev test includes` finds the missing includes that this hides.

# plumbline_room(name [DEPS room...] [LIBS third-party target...])
# The library of the folder this is called in. A room without sources is header-only.
function(plumbline_room name)
  cmake_parse_arguments(ROOM "" "" "DEPS;LIBS" ${ARGN})
  plumbline_sources(sources)
  if(sources)
    add_library(${name} STATIC ${sources})
    target_link_libraries(${name} PUBLIC plumbline_flags ${ROOM_DEPS} ${ROOM_LIBS})
    # Under the sanitizers, optimising takes two thirds of the compile time. It pays only for what a
    # seeded run spends its time in.
    if(PLUMBLINE_SANITIZE MATCHES "address|undefined" AND CMAKE_CURRENT_SOURCE_DIR MATCHES
       "^${plumbline_SOURCE_DIR}/(nodes|sim|network|scenarios/(stores/invariants|run|client))(/|$)")
      target_compile_options(${name} PRIVATE -O1)
    endif()
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE plumbline_flags ${ROOM_DEPS} ${ROOM_LIBS})
  endif()
endfunction()

# plumbline_messages(name file): the library of the messages in file.proto of the current folder.
function(plumbline_messages name file)
  file(RELATIVE_PATH folder ${plumbline_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(generated ${plumbline_BINARY_DIR}/generated)
  set(proto ${folder}/${file})
  add_custom_command(
    OUTPUT ${generated}/${proto}.pb.cc ${generated}/${proto}.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc --proto_path=${plumbline_SOURCE_DIR} --cpp_out=${generated}
      ${proto}.proto
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${file}.proto
    WORKING_DIRECTORY ${plumbline_SOURCE_DIR} VERBATIM)
  add_custom_target(${name}_headers DEPENDS ${generated}/${proto}.pb.h)
  if(PROJECT_IS_TOP_LEVEL)
    add_dependencies(generated_headers ${name}_headers)
  endif()
  add_library(${name} STATIC ${generated}/${proto}.pb.cc ${generated}/${proto}.pb.h)
  target_include_directories(${name} SYSTEM PUBLIC $<BUILD_INTERFACE:${generated}>)
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf-lite)
  # Otherwise the objects have the path of the checkout, and another checkout cannot share them.
  target_compile_options(${name} PRIVATE -ffile-prefix-map=${plumbline_SOURCE_DIR}/=)
endfunction()

# plumbline_descriptors(name function proto...): the library of the function in descriptors.h of the
# current folder. It returns the descriptors of these files, which are relative to network/.
function(plumbline_descriptors name function)
  file(RELATIVE_PATH header ${plumbline_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/descriptors.h)
  set(script ${plumbline_SOURCE_DIR}/cmake/embed.cmake)
  set(protos ${ARGN})
  list(TRANSFORM protos PREPEND ${plumbline_SOURCE_DIR}/network/)
  list(TRANSFORM protos APPEND .proto)
  add_custom_command(OUTPUT descriptors.cc
    COMMAND protobuf::protoc --proto_path=${plumbline_SOURCE_DIR}
      --descriptor_set_out=descriptors.bin ${protos}
    COMMAND ${CMAKE_COMMAND} -DHEADER=${header} -DFUNCTION=${function}
      -DINPUTS=descriptors.bin -DOUTPUT=descriptors.cc -P ${script}
    DEPENDS ${protos} ${script} VERBATIM)
  add_library(${name} STATIC ${CMAKE_CURRENT_BINARY_DIR}/descriptors.cc)
  target_link_libraries(${name} PUBLIC plumbline_flags)
  target_compile_options(${name} PRIVATE -Wno-overlength-strings)
endfunction()

# The allocator of glibc takes a sixth of a put's processor time, and a seventh of a seed's.
# Sanitizers bring their own.
function(plumbline_use_jemalloc program)
  find_library(JEMALLOC_LIBRARY jemalloc)
  if(JEMALLOC_LIBRARY AND NOT PLUMBLINE_SANITIZE)
    target_link_libraries(${program} PRIVATE ${JEMALLOC_LIBRARY})
    # conda-forge's jemalloc lacks this function, so its free() would get a block of glibc from Asio.
    set(source ${plumbline_BINARY_DIR}/generated/aligned_alloc.cc)
    file(CONFIGURE OUTPUT ${source} CONTENT [[
#include <malloc.h>
extern "C" void* aligned_alloc(size_t to, size_t size) noexcept { return memalign(to, size); }
]])
    target_sources(${program} PRIVATE ${source})
  endif()
endfunction()
