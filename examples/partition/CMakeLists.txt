cmake_minimum_required(VERSION 4.4)
project(partition CXX)

if(NOT TARGET plumbline::partition)
  find_package(plumbline 0.3 REQUIRED COMPONENTS partition)
endif()

add_executable(partition main.cc)
target_link_libraries(partition PRIVATE plumbline::partition)
