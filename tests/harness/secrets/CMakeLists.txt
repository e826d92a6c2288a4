plumbline_script(secrets $<TARGET_FILE:plumbline> NAME harness_secrets
  CASES Modes Harmless Real Long)
