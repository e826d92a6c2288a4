# The Debian packages: ./dev packages. commit.cmake adds what depends on the commit.

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The Plumbline maintainers <maintainers@plumbline.example>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")
set(CPACK_PACKAGE_DIRECTORY ${plumbline_BINARY_DIR}/packages)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_LIST_DIR}/commit.cmake)
set(CPACK_PLUMBLINE_SOURCE_DIR ${plumbline_SOURCE_DIR})
set(CPACK_PLUMBLINE_CHANGELOG ${CMAKE_CURRENT_BINARY_DIR}/changelog)
set(CPACK_STRIP_FILES ON)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
  GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

# debian_package(name section components...): its description is the file NAME.description.
macro(debian_package name section)
  string(TOUPPER ${name} upper)
  set(CPACK_DEBIAN_${upper}_PACKAGE_NAME ${name})
  set(CPACK_DEBIAN_${upper}_PACKAGE_SECTION ${section})
  file(READ ${CMAKE_CURRENT_LIST_DIR}/${name}.description CPACK_DEBIAN_${upper}_DESCRIPTION)
  install(FILES debian/copyright ${CPACK_PLUMBLINE_CHANGELOG}.gz
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${name} COMPONENT debian_${name} EXCLUDE_FROM_ALL)
  foreach(component ${ARGN} debian_${name})
    string(TOUPPER ${component} upper)
    set(CPACK_COMPONENT_${upper}_GROUP ${name})
    list(APPEND CPACK_COMPONENTS_ALL ${component})
  endforeach()
endmacro()

debian_package(plumbline devel plumbline)
debian_package(plumbd database plumbd)
debian_package(libplumbline-dev libdevel libraries plumkv)

# Debian 12 and 13 have an older C++ library than the programs need.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so
  OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${runtime} runtime)
foreach(name plumbline plumbd)
  install(CODE "
    set(folder \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/${name}/runtime\")
    file(MAKE_DIRECTORY \${folder})
    execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o \${folder}/libstdc++.so.6 ${runtime}
      COMMAND_ERROR_IS_FATAL ANY)
    file(CHMOD \${folder}/libstdc++.so.6 PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)"
    COMPONENT debian_${name} EXCLUDE_FROM_ALL)
endforeach()

set(CPACK_DEBIAN_PLUMBLINE_PACKAGE_SUGGESTS
  "plumbd, libplumbline-dev, e2fsprogs, iproute2, nftables, nodejs, python3")
set(CPACK_DEBIAN_PLUMBD_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_PLUMBD_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_LIST_DIR}/postinst
  ${CMAKE_CURRENT_LIST_DIR}/prerm ${CMAKE_CURRENT_LIST_DIR}/postrm)
# dpkg-shlibdeps does not see what static libraries need.
string(JOIN ", " CPACK_DEBIAN_LIBPLUMBLINE-DEV_PACKAGE_DEPENDS
  libboost${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev
  libboost-context${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev
  libarchive-dev libdw-dev libexpat1-dev libfmt-dev libnghttp2-dev libprotobuf-dev librocksdb-dev
  libsqlite3-dev libssl-dev nettle-dev nlohmann-json3-dev zlib1g-dev)
set(CPACK_DEBIAN_LIBPLUMBLINE-DEV_PACKAGE_RECOMMENDS "cmake (>= 4.3), g++ (>= 4:16), make")
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_LIBPLUMBLINE-DEV_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_LIST_DIR}/triggers)

set(CPACK_OUTPUT_CONFIG_FILE ${plumbline_BINARY_DIR}/CPackConfig.cmake)
include(CPack)
