# Debian's Python has libclang's bindings.
add_test(NAME mutants
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants_test.py ${CMAKE_CXX_COMPILER})
plumbline_release_only(mutants)
