include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

plumbline_sources(sources)
add_library(plumkv SHARED ${sources})
add_library(plumkv::plumkv ALIAS plumkv)
set(tls "")
if(TARGET real_tls)
  set(tls real_tls)
else()
  target_compile_definitions(plumkv PRIVATE PLUMKV_WITHOUT_TLS)
endif()
target_link_libraries(plumkv PRIVATE nodes_cache_client real_asio ${tls})
target_compile_features(plumkv INTERFACE cxx_std_17)
target_include_directories(plumkv INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
set_target_properties(plumkv PROPERTIES
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR} LINK_DEPENDS ${exports}
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
# nodelete: the thread of the event loop runs on after dlclose().
target_link_options(plumkv PRIVATE LINKER:--version-script=${exports} LINKER:-z,nodelete)

# The programs link the same objects, whose functions must still be inlined.
foreach(part nodes_base nodes_trace nodes_world nodes_fiber nodes_cache nodes_cache_client
    nodes_json nodes_directory network_http1 real_asio ${tls})
  set_target_properties(${part} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(${part} PRIVATE -fno-semantic-interposition)
endforeach()

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/plumkv)
set(made ${CMAKE_CURRENT_BINARY_DIR})
write_basic_package_version_file(${made}/plumkvConfigVersion.cmake COMPATIBILITY SameMajorVersion)
file(RELATIVE_PATH headers_from_library
  ${CMAKE_INSTALL_FULL_LIBDIR} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(plumkv.pc.in plumkv.pc @ONLY)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME plumkv)
install(TARGETS plumkv EXPORT plumkv)
install(FILES plumkv/DistributedMemory.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/plumkv)
install(EXPORT plumkv NAMESPACE plumkv:: FILE plumkvConfig.cmake DESTINATION ${package})
install(FILES ${made}/plumkvConfigVersion.cmake DESTINATION ${package})
install(FILES ${made}/plumkv.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
