cmake_minimum_required(VERSION 4.4)
project(tickets CXX)

if(NOT TARGET plumbline::testbed)
  add_subdirectory(../.. plumbline EXCLUDE_FROM_ALL)
  add_compile_options(-g)  # for lines in the stack of a crash
endif()

add_executable(tickets main.cc)
target_link_libraries(tickets PRIVATE plumbline::testbed)
