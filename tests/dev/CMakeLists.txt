find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME dev COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/dev_test.py)
plumbline_release_only(dev)
add_test(NAME dev_campaign
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/campaign_test.py
    $<TARGET_FILE:plumbline>)
plumbline_release_only(dev_campaign)
