# Settings for the packages of tools/toolchain.txt, whose libraries are beside the compiler.

cmake_path(SET prefix NORMALIZE ${CMAKE_CXX_COMPILER}/../..)
set(CMAKE_PREFIX_PATH ${prefix})
set(CMAKE_BUILD_RPATH ${prefix}lib)
set(CMAKE_INSTALL_RPATH ${prefix}lib CACHE STRING "Where installed programs find their libraries")

include_directories(SYSTEM ${prefix}include)
# With the older tag for a program's search path, LD_LIBRARY_PATH cannot exchange a pinned library.
add_link_options(-L${prefix}lib LINKER:-rpath-link=${prefix}lib LINKER:--disable-new-dtags
  # Before glibc 2.34, these are libraries of their own.
  -pthread -ldl -lrt)
