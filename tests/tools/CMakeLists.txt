plumbline_script(campaign $<TARGET_FILE:plumbline>)
plumbline_script(coverage)
plumbline_script(dev)
plumbline_script(mutants ${CMAKE_CXX_COMPILER})
