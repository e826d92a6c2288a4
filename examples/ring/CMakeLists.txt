cmake_minimum_required(VERSION 4.4)
project(ring CXX)

if(NOT TARGET plumbline::embed)
  add_subdirectory(../.. plumbline EXCLUDE_FROM_ALL)
endif()

add_executable(ring main.cc)
target_link_libraries(ring PRIVATE plumbline::embed)
