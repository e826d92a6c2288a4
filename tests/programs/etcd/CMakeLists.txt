plumbline_tests(test_settings_page)
target_sources(test_settings_page PRIVATE
  ${plumbline_SOURCE_DIR}/real/plumbd/stores/etcd/etcd_settings.cc)
set_tests_properties(test_settings_page PROPERTIES WORKING_DIRECTORY ${plumbline_SOURCE_DIR})
plumbline_script(npm PROGRAMS)
if(NOT PLUMBLINE_CONSOLE) # such a build may lack npm
  set_tests_properties(etcd_npm PROPERTIES DISABLED ON)
endif()
