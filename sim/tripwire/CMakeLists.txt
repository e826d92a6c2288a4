# Object files, for a library would be left out by the linker: nobody but libc's callers names what is defined here. Linked
# into the program `plumbline` and into the tripwire's own test, never into plumbd.
add_library(sim_tripwire OBJECT ${CMAKE_CURRENT_SOURCE_DIR}/tripwire.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/allocators.cc)
target_link_libraries(sim_tripwire PUBLIC plumbline_flags plumbline_sim sim_stack ${CMAKE_DL_LIBS})
