plumbline_room(sim_linux DEPS nodes_base sim_coverage sim_descriptors sim_images
  sim_inputs sim_records sim_preemption sim_frames sim_symbols LIBS fmt::fmt)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  find_path(SECCOMP_INCLUDE seccomp.h)
endif()
if(SECCOMP_INCLUDE)
  target_compile_definitions(sim_linux PRIVATE PLUMBLINE_TRACING=1)
  target_link_libraries(sim_linux PRIVATE seccomp)
else()
  message(STATUS "Without x86-64 and libseccomp, `plumbline sim --bin` runs only lockstep nodes")
  plumbline_sources(traced)
  set(untraced machine/environment machine/fixed_machine park/keeper
    protocol/host_protocol protocol/keeper_calls protocol/lines
    supervisor/machine_probe supervisor/supervisor threads/family threads/pace
    threads/scheduler threads/site_plan)
  list(JOIN untraced | untraced)
  list(FILTER traced EXCLUDE REGEX "/(${untraced})\\.cc$")
  set_source_files_properties(${traced} PROPERTIES HEADER_FILE_ONLY ON)
endif()

foreach(module coverage debug/frames debug/symbols descriptors hosts images inputs
    protocol/preemption records)
  add_subdirectory(${module})
endforeach()
