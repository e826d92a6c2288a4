plumbline_script(silence PROGRAMS CASES Unnamed Named HangingAtUrl)
