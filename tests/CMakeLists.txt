# Each folder with a CMakeLists.txt is added, and so is each *_test.py (README.md).
file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
list(TRANSFORM folders REPLACE "/CMakeLists.txt$" "")
list(REMOVE_ITEM folders schedule)
if(NOT PLUMBLINE_FUZZ)
  list(REMOVE_ITEM folders fuzz)
endif()
if(PLUMBLINE_CHECKER_ONLY)
  list(FILTER folders INCLUDE REGEX "^(checker|fuzz)")
endif()
foreach(folder IN LISTS folders)
  add_subdirectory(${folder})
endforeach()

if(NOT PLUMBLINE_CHECKER_ONLY)
  file(GLOB_RECURSE scripts CONFIGURE_DEPENDS *_test.py)
  get_property(added GLOBAL PROPERTY plumbline_scripts)
  list(REMOVE_ITEM scripts ${added})
  list(TRANSFORM scripts REPLACE "_test.py$" "")
  # `./dev test release` makes what these need, and runs them.
  list(FILTER scripts EXCLUDE REGEX
    "/(packaging/(archive|build|debian)|etcd/kubernetes|released/upgrade)$")
  foreach(script IN LISTS scripts)
    plumbline_script(${script} PROGRAMS)
  endforeach()
endif()
add_subdirectory(schedule) # last, because it sets properties of all tests
