plumbline_preload(clock_ahead)
plumbline_script(partition_mistakes PROGRAMS $<TARGET_FILE:clock_ahead> NAME partition_mistakes
  CASES Disks WaysOut Clocks)
