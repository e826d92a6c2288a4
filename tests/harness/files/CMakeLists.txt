plumbline_script(files $<TARGET_FILE:plumbline> NAME harness_files
  CASES FirstLine Overrides Encodings)
