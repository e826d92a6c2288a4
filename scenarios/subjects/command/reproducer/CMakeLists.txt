plumbline_room(scenarios_reproducer DEPS scenarios_crash_points scenarios_launch)

set(script ${plumbline_SOURCE_DIR}/cmake/embed.cmake)
set(source ${CMAKE_CURRENT_BINARY_DIR}/functions.cc)
add_custom_command(OUTPUT ${source}
  COMMAND ${CMAKE_COMMAND} -DHEADER=scenarios/subjects/command/reproducer/functions.h
    -DFUNCTION=reproducer::shell_functions -DINPUTS=${CMAKE_CURRENT_SOURCE_DIR}/functions.sh
    -DOUTPUT=${source} -P ${script}
  DEPENDS functions.sh ${script} VERBATIM)
target_sources(scenarios_reproducer PRIVATE ${source})
set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
