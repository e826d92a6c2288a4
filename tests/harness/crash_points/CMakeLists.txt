plumbline_script(commands PROGRAMS CASES Bugs PutOff Tools Mistakes Tests Backup Long)
plumbline_script(export PROGRAMS CASES Files Real Long)
