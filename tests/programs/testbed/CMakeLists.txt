foreach(program chatter clock_reader dying_register own_systems)
  add_executable(${program} ${program}.cc)
  target_link_libraries(${program} PRIVATE plumbline::testbed)
endforeach()
target_compile_options(clock_reader PRIVATE -g)
# The test expects exact lines.
target_compile_options(dying_register PRIVATE -O0 -g)

plumbline_script(commands $<TARGET_FILE:lock-service> $<TARGET_FILE:plumbline>)
plumbline_script(daily $<TARGET_FILE:lock-service> $<TARGET_FILE:plumbline>)
plumbline_script(deaths $<TARGET_FILE:dying_register>)
plumbline_script(examples $<TARGET_FILE:lock-service> $<TARGET_FILE:register>
  $<TARGET_FILE:clock_reader>)
plumbline_script(explorer $<TARGET_FILE:lock-service> $<TARGET_FILE:plumbline>)
plumbline_script(figures $<TARGET_FILE:plumbline>)
plumbline_script(logs $<TARGET_FILE:chatter> $<TARGET_FILE:plumbline>)
plumbline_script(own_system $<TARGET_FILE:tickets> $<TARGET_FILE:own_systems>)
plumbline_script(verdicts $<TARGET_FILE:register> $<TARGET_FILE:plumbline>)
