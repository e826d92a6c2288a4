plumbline_preload(bad_disk)
plumbline_script(alerts PROGRAMS $<TARGET_FILE:bad_disk>)
plumbline_script(recovery PROGRAMS CASES LostMajority SoleMember Directories)
plumbline_script(restarts PROGRAMS CASES Restarts ClientIds Restores)
