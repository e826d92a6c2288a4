plumbline_script(commands PROGRAMS CASES Bugs Tools Mistakes Tests Backup Long)
