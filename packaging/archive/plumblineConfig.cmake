# find_package(plumbline) in the archive. It makes plumbline::checker and plumbline::testbed from
# the archive's own files, and needs no library of the system.

set(plumbline_checker_FOUND TRUE)
set(plumbline_testbed_FOUND TRUE)
foreach(_plumbline_one IN LISTS plumbline_FIND_COMPONENTS)
  if(plumbline_FIND_REQUIRED_${_plumbline_one} AND NOT _plumbline_one MATCHES "^(checker|testbed)$")
    set(plumbline_FOUND FALSE)
    string(CONCAT plumbline_NOT_FOUND_MESSAGE "the archive has only the components checker and "
      "testbed; for ${_plumbline_one}, use the package libplumbline-dev or the sources")
    return()
  endif()
endforeach()

function(_plumbline_add_targets)
  get_filename_component(root "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../.." ABSOLUTE)
  file(GLOB modules "${root}/lib/plumbline/*.a")
  file(GLOB_RECURSE tripwire "${root}/lib/plumbline/*.o")
  # With our libstdc++, because that of the system may be too old for the modules.
  file(GLOB shared "${root}/lib/plumbline/*.so*")
  list(FILTER shared INCLUDE REGEX
    "/lib(absl|archive|boost|dw|elf|expat|fmt|nettle|protobuf|sqlite|stdc|utf8)[^/]*$")

  add_library(plumbline::checker INTERFACE IMPORTED)
  target_compile_features(plumbline::checker INTERFACE cxx_std_23)
  target_compile_definitions(plumbline::checker INTERFACE PLUMBLINE_VERSION="${plumbline_VERSION}")
  target_include_directories(plumbline::checker INTERFACE "${root}/include/plumbline")
  target_link_libraries(plumbline::checker INTERFACE -Wl,--start-group ${modules} -Wl,--end-group
    -Wl,--push-state,--as-needed ${shared} -Wl,--pop-state -pthread ${CMAKE_DL_LIBS})

  # scenarios/testbed/CMakeLists.txt gives the reasons.
  add_library(plumbline::testbed INTERFACE IMPORTED)
  target_link_libraries(plumbline::testbed INTERFACE plumbline::checker)
  target_sources(plumbline::testbed INTERFACE ${tripwire})
  target_link_options(plumbline::testbed INTERFACE -rdynamic LINKER:--build-id)
  target_compile_options(plumbline::testbed INTERFACE -fstack-clash-protection)
endfunction()

if(NOT TARGET plumbline::checker)
  _plumbline_add_targets()
endif()
