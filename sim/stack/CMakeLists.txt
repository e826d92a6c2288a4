# libbacktrace comes with GCC. Clang links from GCC's folder too, but does not search its headers,
# most of which would conflict with its own. So the one header is copied.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libbacktrace.a
  OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
cmake_path(GET library PARENT_PATH folder)
find_file(PLUMBLINE_BACKTRACE_HEADER backtrace.h HINTS ${folder}/include REQUIRED)
configure_file(${PLUMBLINE_BACKTRACE_HEADER} include/backtrace.h COPYONLY)

plumbline_room(sim_stack LIBS -lbacktrace ${CMAKE_DL_LIBS})
target_include_directories(sim_stack SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/include)
