# The files of the page as one small object, which only plumbd links. npm works on a copy of this
# folder in the build directory.
if(PLUMBLINE_CONSOLE)
  set(here ${CMAKE_CURRENT_SOURCE_DIR})
  file(GLOB_RECURSE inputs CONFIGURE_DEPENDS src/*)
  add_custom_command(OUTPUT packages.stamp
    COMMAND ${here}/install_packages ${here}
    COMMAND ${CMAKE_COMMAND} -E touch packages.stamp
    DEPENDS ${here}/install_packages ${here}/package.json ${here}/package-lock.json VERBATIM)
  add_custom_command(OUTPUT page_files.cc
    COMMAND node ${here}/bundle.mjs page_files.cc
    DEPENDS packages.stamp ${here}/bundle.mjs ${here}/tsconfig.json ${inputs} VERBATIM)
  add_library(real_console_page STATIC ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
  # Compiled also here, so that this build and the linter check it.
  add_library(real_console_no_page OBJECT no_files.cc)
  target_link_libraries(real_console_no_page PRIVATE plumbline_flags)
else()
  add_library(real_console_page STATIC no_files.cc)
endif()
target_link_libraries(real_console_page PRIVATE plumbline_flags)
set_target_properties(real_console_page PROPERTIES UNITY_BUILD OFF)
