plumbline_tests(test_sim_tripwire DEPS plumbline_sim sim_tripwire network_http2 LIBS
  ${CMAKE_DL_LIBS})
if(TARGET test_sim_tripwire)
  set_target_properties(test_sim_tripwire PROPERTIES ENABLE_EXPORTS ON)
endif()
