# Installs the public libraries with all modules that they link, for find_package(plumbline).

set(headers ${CMAKE_INSTALL_INCLUDEDIR}/plumbline)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/plumbline)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libraries)

install(CODE "
  set(header_list [[${CMAKE_CURRENT_LIST_DIR}/headers.txt]])
  set(header_roots [[${plumbline_SOURCE_DIR};${plumbline_BINARY_DIR}/generated]])
  set(header_folder [[${headers}]])")
install(SCRIPT cmake/install_headers.cmake)

# Adds a target of this project and those that it links to an export set, unless one has them.
function(install_modules export target)
  if(NOT TARGET ${target} OR target MATCHES "::")
    return()
  endif()
  get_target_property(is_installed ${target} PLUMBLINE_INSTALLED)
  if(is_installed)
    return()
  endif()
  set_target_properties(${target} PROPERTIES PLUMBLINE_INSTALLED ON)
  string(REGEX REPLACE "^plumbline_" "" name ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  install(TARGETS ${target} EXPORT ${export}
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}/plumbline
    OBJECTS DESTINATION ${CMAKE_INSTALL_LIBDIR}/plumbline
    INCLUDES DESTINATION ${headers})
  get_target_property(linked ${target} INTERFACE_LINK_LIBRARIES)
  foreach(other IN LISTS linked)
    install_modules(${export} ${other})
  endforeach()
endfunction()

install_modules(checker plumbline_checker)
install_modules(testbed plumbline_testbed)
install_modules(testbed sim_tripwire)
install_modules(embed real_embed)
set_target_properties(real_embed PROPERTIES EXPORT_NAME embed)
install_modules(partition real_partition)
set_target_properties(real_partition PROPERTIES EXPORT_NAME partition)
foreach(export checker testbed embed partition)
  install(EXPORT ${export} NAMESPACE plumbline:: DESTINATION ${package})
endforeach()

# The protocols of clients. The files keep their paths, by which they import each other.
foreach(proto controller/kv partition/messages wire/messages etcd/admin etcd/auth etcd/dkv
    etcd/downgrade etcd/election etcd/health etcd/lock etcd/messages etcd/retries etcd/rpc)
  cmake_path(GET proto PARENT_PATH parent)
  install(FILES ../network/${proto}.proto DESTINATION ${headers}/network/${parent})
endforeach()

# A program that follows the manual of an earlier minor version keeps working.
write_basic_package_version_file(plumblineConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES cmake/plumblineConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/plumblineConfigVersion.cmake
  DESTINATION ${package})
