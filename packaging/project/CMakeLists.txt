cmake_minimum_required(VERSION 4.3...4.4)  # the image of the jobs for CI has 4.3
project(lock-service CXX)

find_package(plumbline 0.3 CONFIG)
if(NOT plumbline_FOUND)
  message(FATAL_ERROR "Install Plumbline. In CI, set PLUMBLINE_ARCHIVE to the URL of its archive.")
endif()

add_executable(lock-service main.cc)
target_link_libraries(lock-service PRIVATE plumbline::testbed)
target_compile_options(lock-service PRIVATE -g)  # for lines in the stack of a crash

enable_testing()
add_test(NAME seeds
  COMMAND lock-service sim ${PROJECT_SOURCE_DIR}/scenarios --seeds 100
    --regressions ${PROJECT_SOURCE_DIR}/regressions)
