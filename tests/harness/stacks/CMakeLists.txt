plumbline_script(stacks PROGRAMS CASES Crashes Hangs Writers History Long)
