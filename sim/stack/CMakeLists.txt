# Debian's GCC comes with libbacktrace. Elsewhere, libstdc++ has a copy of it from version 14 on.
include(CheckLibraryExists)
check_library_exists(backtrace backtrace_create_state "" PLUMBLINE_HAS_LIBBACKTRACE)
if(PLUMBLINE_HAS_LIBBACKTRACE)
  set(library -lbacktrace)
  set(prefix backtrace_)
else()
  set(library -lstdc++exp)
  set(prefix __glibcxx_backtrace_)
endif()

plumbline_room(sim_stack LIBS ${library} ${CMAKE_DL_LIBS})
target_compile_definitions(sim_stack PRIVATE PLUMBLINE_BACKTRACE_PREFIX="${prefix}")
