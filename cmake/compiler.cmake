# Refuses an older compiler by name, instead of by an error in some header. clang needs the C++
# library of GCC too, so the version of that library decides.

include(CheckSourceCompiles)
check_source_compiles(CXX [[
#include <version>
static_assert(_GLIBCXX_RELEASE >= 16);
int main() {}
]] PLUMBLINE_HAS_GCC_16)
if(NOT PLUMBLINE_HAS_GCC_16)
  unset(PLUMBLINE_HAS_GCC_16 CACHE)
  message(FATAL_ERROR "Plumbline needs GCC 16, or clang 22 with the C++ library of GCC 16, but "
    "${CMAKE_CXX_COMPILER} (version ${CMAKE_CXX_COMPILER_VERSION}) has an older library. "
    "Name another compiler with -DCMAKE_CXX_COMPILER, in a new build folder.")
endif()
