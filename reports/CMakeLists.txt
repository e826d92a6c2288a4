plumbline_room(plumbline_reports DEPS checker_history checker_verdict checker_explain checker_guarantees
  LIBS nlohmann_json::nlohmann_json fmt::fmt)
# Only a header of Boost.Beast is used, so a program that links this library needs no Boost.
target_link_libraries(plumbline_reports PRIVATE $<BUILD_INTERFACE:Boost::headers> nettle)

# Defines a function of diagram/page_files.h, which returns these files of diagram/page.
function(plumbline_embed_in_reports function)
  set(script ${plumbline_SOURCE_DIR}/cmake/embed.cmake)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${function}.cc)
  list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/diagram/page/ OUTPUT_VARIABLE inputs)
  add_custom_command(OUTPUT ${source}
    COMMAND ${CMAKE_COMMAND} -DHEADER=reports/diagram/page_files.h -DFUNCTION=reports::${function}
      "-DINPUTS=${inputs}" -DOUTPUT=${source} -P ${script}
    DEPENDS ${inputs} ${script} VERBATIM)
  target_sources(plumbline_reports PRIVATE ${source})
  set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings
    SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
endfunction()

plumbline_embed_in_reports(page_script page.js)
plumbline_embed_in_reports(diagram_controls controls.html)
plumbline_embed_in_reports(diagram_style style.css)
plumbline_embed_in_reports(diagram_script
  time.js run.js view.js sketch.js draw_arrows.js draw.js details.js find.js figure.js
  address.js main.js)

add_subdirectory(story)
