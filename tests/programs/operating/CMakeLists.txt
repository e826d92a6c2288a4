plumbline_preload(bad_disk)
plumbline_script(alerts PROGRAMS $<TARGET_FILE:bad_disk>)
# Without the testbed, which would double the build for ThreadSanitizer.
plumbline_script(day $<TARGET_FILE_DIR:plumbd> NEEDS plumbctl)
foreach(name one_store strangers)
  plumbline_script(${name} PROGRAMS CASES Map Mvcc Controller Partitions Ring)
endforeach()
plumbline_script(recovery PROGRAMS CASES LostMajority SoleMember Directories)
plumbline_script(restarts PROGRAMS CASES Restarts ClientIds Restores)
