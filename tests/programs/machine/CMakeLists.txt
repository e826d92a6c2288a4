plumbline_preload(curious_allocator)
# Without the flags of the tree, because the sanitizers make calls that the supervisor refuses.
add_executable(kernel_probes kernel_probes.cc)
if(SECCOMP_INCLUDE)
  plumbline_script(fallbacks $<TARGET_FILE:plumbline> $<TARGET_FILE:curious_allocator>
    $<TARGET_FILE:kernel_probes> CASES Mounts Allocator ReadOnly Preemption Kernel Volumes Long)
else()
  set_property(GLOBAL APPEND PROPERTY plumbline_scripts
    ${CMAKE_CURRENT_SOURCE_DIR}/fallbacks_test.py)
endif()
