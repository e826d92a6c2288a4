plumbline_script(stacks PROGRAMS CASES Crashes Hangs Writers History Long)
plumbline_script(races PROGRAMS CASES Short Long)
