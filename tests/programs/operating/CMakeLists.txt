plumbline_preload(bad_disk)
plumbline_script(alerts PROGRAMS $<TARGET_FILE:bad_disk>)
# Without the testbed, which would double the build for ThreadSanitizer.
plumbline_script(day $<TARGET_FILE_DIR:plumbd> NEEDS plumbctl)
plumbline_script(recovery PROGRAMS CASES LostMajority SoleMember Directories)
plumbline_script(restarts PROGRAMS CASES Restarts ClientIds Restores)
