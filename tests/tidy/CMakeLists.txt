# Checks of the tree's own rules. readme_test.py also runs the program that was built.

foreach(check dependencies banned_calls style requirements wording name_tables store_tables lint)
  plumbline_script(${check})
endforeach()

set(with_plants "")
if(PLUMBLINE_PLANTS)
  set(with_plants plants)
endif()
plumbline_script(readme $<TARGET_FILE:plumbline> ${with_plants} NEEDS lock-service tickets)
