# Settings for the packages of tools/toolchain.txt, whose libraries are beside the compiler.

cmake_path(SET prefix NORMALIZE ${CMAKE_CXX_COMPILER}/../..)
file(GLOB sysroot ${prefix}*-conda-linux-gnu/sysroot)
set(CMAKE_PREFIX_PATH ${prefix})
set(CMAKE_BUILD_RPATH ${prefix}lib)
set(CMAKE_INSTALL_RPATH ${prefix}lib CACHE STRING "Where installed programs find their libraries")

# The compiler's own configuration would leave this folder in the search path of the archive's
# programs. With the older tag for that path, LD_LIBRARY_PATH cannot exchange a pinned library.
add_link_options(--no-default-config --sysroot=${sysroot} -L${prefix}lib
  LINKER:-rpath-link=${prefix}lib LINKER:--disable-new-dtags
  # Before glibc 2.34, these are libraries of their own.
  -pthread -ldl -lrt)
