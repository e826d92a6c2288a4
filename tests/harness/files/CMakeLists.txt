plumbline_script(files $<TARGET_FILE:plumbline> NAME harness_files
  CASES FirstLine Overrides Encodings)
plumbline_script(replays $<TARGET_FILE:plumbline> NAME harness_replays CASES Points Outcomes)
