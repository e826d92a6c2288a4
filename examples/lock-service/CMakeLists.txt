cmake_minimum_required(VERSION 4.4)
project(lock-service CXX)

if(NOT TARGET plumbline::testbed)
  add_subdirectory(../.. plumbline EXCLUDE_FROM_ALL)
  add_compile_options(-g)  # for lines in the stack of a crash
endif()

add_executable(lock-service main.cc)
target_link_libraries(lock-service PRIVATE plumbline::testbed)
