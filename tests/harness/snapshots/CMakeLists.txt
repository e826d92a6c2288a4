plumbline_script(snapshots PROGRAMS CASES Forks Campaigns Long)
