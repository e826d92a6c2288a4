plumbline_room(plumbline_reports DEPS checker_history checker_verdict checker_explain LIBS
  nlohmann_json::nlohmann_json fmt::fmt)
