plumbline_script(disk_rules PROGRAMS)
