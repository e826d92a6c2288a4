plumbline_script(runners PROGRAMS CASES Constant Budget Tools Long)
