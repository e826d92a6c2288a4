plumbline_room(scenarios_testbed
  DEPS nodes_fiber scenarios_cli scenarios_system scenarios_workload scenarios_processes)
# What a program links. It gets the tripwire, and exports its symbols, so that calls from shared
# libraries reach the tripwire too.
add_library(plumbline_testbed INTERFACE)
target_link_libraries(plumbline_testbed INTERFACE scenarios_testbed ${CMAKE_DL_LIBS})
target_sources(plumbline_testbed INTERFACE
  $<BUILD_INTERFACE:$<TARGET_OBJECTS:sim_tripwire>>
  $<INSTALL_INTERFACE:$<TARGET_OBJECTS:plumbline::sim_tripwire>>)
target_link_options(plumbline_testbed INTERFACE -rdynamic)
# A large frame must not reach past the guard page below the stack of a task.
target_compile_options(plumbline_testbed INTERFACE -fstack-clash-protection)
add_library(plumbline::testbed ALIAS plumbline_testbed)
