add_library(covered_library SHARED library.cc)
add_executable(covered program.cc)
foreach(target covered covered_library)
  target_compile_features(${target} PRIVATE cxx_std_23)
  target_compile_options(${target} PRIVATE -O2 -g)
endforeach()
target_link_libraries(covered PRIVATE covered_library Threads::Threads)
plumbline_script(never_ran PROGRAMS $<TARGET_FILE:covered> $<TARGET_FILE:tiny_store>
  $<TARGET_FILE:tiny_races>)
