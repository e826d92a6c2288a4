plumbline_tests(test_scenarios_run DEPS scenarios_run scenarios_explore scenarios_map)

# Two tests, and the first to begin: the others take the time that is left.
if(PLUMBLINE_SANITIZE)
  foreach(seeds 1..100 101..200)
    set(name sanitized_seeds_${seeds})
    add_test(NAME ${name}
      COMMAND plumbline sim scenarios/suites/default --seeds ${seeds} --jobs 1 --progress none
        --out ${CMAKE_CURRENT_BINARY_DIR}/${name}
      WORKING_DIRECTORY ${plumbline_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES COST 1000)
  endforeach()
endif()
