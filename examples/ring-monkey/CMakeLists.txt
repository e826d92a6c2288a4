cmake_minimum_required(VERSION 4.4)
project(ring-monkey CXX)

if(NOT TARGET plumbline::embed)
  add_subdirectory(../.. plumbline EXCLUDE_FROM_ALL)
endif()

add_executable(ring-monkey main.cc)
target_link_libraries(ring-monkey PRIVATE plumbline::embed)
