# What `cmake --install` places. Each component is one Debian package (debian/cpack.cmake).

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

set(data ${CMAKE_INSTALL_DATADIR}/plumbline)

# install_program(name component): with the man page and the completion that the program prints.
function(install_program name component)
  if(NOT CMAKE_INSTALL_RPATH)
    # There a Debian package has the C++ library of its compiler.
    set_target_properties(${name} PROPERTIES INSTALL_RPATH $ORIGIN/../lib/${component}/runtime)
  endif()
  install(TARGETS ${name} COMPONENT ${component})
  set(made ${CMAKE_CURRENT_BINARY_DIR}/${name})
  install(CODE "
    execute_process(COMMAND \"$<TARGET_FILE:${name}>\" --man-page COMMAND gzip -9n
      OUTPUT_FILE \"${made}.1.gz\" COMMAND_ERROR_IS_FATAL ANY)
    execute_process(COMMAND \"$<TARGET_FILE:${name}>\" --bash-completion
      OUTPUT_FILE \"${made}\" COMMAND_ERROR_IS_FATAL ANY)" COMPONENT ${component})
  install(FILES ${made}.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT ${component})
  install(FILES ${made} DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
    COMPONENT ${component})
endfunction()

install_program(plumbline plumbline)
install(DIRECTORY ../scenarios/suites ../scenarios/regressions DESTINATION ${data}/scenarios
  COMPONENT plumbline)
install(FILES ../scenarios/scenario.schema.json DESTINATION ${data}/scenarios COMPONENT plumbline)
install(FILES ../examples/lock-service/main.cc ../examples/lock-service/corrected.json
  DESTINATION ${data}/examples/lock-service COMPONENT plumbline)
install(DIRECTORY ../examples/servers DESTINATION ${data}/examples COMPONENT plumbline)
install(DIRECTORY ../examples/programs DESTINATION ${data}/examples USE_SOURCE_PERMISSIONS
  COMPONENT plumbline PATTERN __pycache__ EXCLUDE)
install(DIRECTORY ci jobs project DESTINATION ${data}/packaging USE_SOURCE_PERMISSIONS
  COMPONENT plumbline)

install_program(plumbd plumbd)
install_program(plumbctl plumbd)
file(CREATE_LINK plumbd ${CMAKE_CURRENT_BINARY_DIR}/dkv SYMBOLIC)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/dkv DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT plumbd)
install(FILES systemd/example.env DESTINATION ${CMAKE_INSTALL_DATADIR}/plumbd COMPONENT plumbd)
install(DIRECTORY kubernetes monitoring DESTINATION ${CMAKE_INSTALL_DATADIR}/plumbd
  COMPONENT plumbd)
# The unit names the program by its path, which is known only now.
install(CODE "
  set(bindir \"${CMAKE_INSTALL_BINDIR}\")
  cmake_path(ABSOLUTE_PATH bindir BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}\")
  foreach(unit plumbd plumbd-init)
    configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/systemd/\${unit}.service.in\"
      \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}@.service\" @ONLY)
  endforeach()" COMPONENT plumbd)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/plumbd@.service
  ${CMAKE_CURRENT_BINARY_DIR}/plumbd-init@.service DESTINATION lib/systemd/system COMPONENT plumbd)

include(cmake/libraries.cmake)
include(debian/cpack.cmake)
