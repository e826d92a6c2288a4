# It is loaded into other programs, so it has no sanitizer and does not need the library of C++.
add_library(wrong_clock MODULE wrong_clock.cc)
target_include_directories(wrong_clock PRIVATE ${plumbline_SOURCE_DIR})
target_compile_features(wrong_clock PRIVATE cxx_std_23)
target_compile_options(wrong_clock PRIVATE -O2 -fno-exceptions -Wall -Wextra)
target_link_options(wrong_clock PRIVATE -s LINKER:--as-needed)
target_link_libraries(wrong_clock PRIVATE ${CMAKE_DL_LIBS})
# It is loaded on other machines, which must not search a folder of this build.
set_target_properties(wrong_clock PROPERTIES SKIP_BUILD_RPATH ON)
