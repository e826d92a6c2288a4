# The pages of a judged history and of a run in a real browser.
add_executable(make_check_pages make_pages.cc ../check_fixture.cc ../diagram_fixture.cc)
target_link_libraries(make_check_pages PRIVATE plumbline_flags plumbline_reports)
plumbline_test(check_pages_in_a_browser test_pages ${CMAKE_CURRENT_SOURCE_DIR}/test_pages
  $<TARGET_FILE:make_check_pages> ${CMAKE_CURRENT_BINARY_DIR}/pages)
plumbline_test(diagram_in_a_browser diagram_test.mjs node diagram_test.mjs
  $<TARGET_FILE:make_check_pages> $<TARGET_FILE:plumbline> ${CMAKE_CURRENT_BINARY_DIR}/runs)
plumbline_test(figures_in_a_browser figures_test.mjs node figures_test.mjs
  $<TARGET_FILE:plumbline> ${CMAKE_CURRENT_BINARY_DIR}/figures)
foreach(kind stores programs)
  plumbline_test(reports_of_${kind}_in_a_browser readers_test.mjs node readers_test.mjs
    $<TARGET_FILE:plumbline> ${CMAKE_CURRENT_BINARY_DIR}/${kind} ${kind})
endforeach()
