plumbline_script(identities PROGRAMS CASES Hangs Runners Commands Upgrades Long)
