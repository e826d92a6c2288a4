plumbline_script(commands PROGRAMS CASES Bugs PutOff Tools Mistakes Tests Backup Long)
