#include "real/plumbd/log_flags.h"

#include "real/plumbd/log_line.h"

namespace plumbline::process {

void set_log_level(const std::string& level) {
  if (level == "debug" || level == "info") return;
  hide_log_lines("info");
  if (!level.starts_with("warn")) hide_log_lines("warning");
}

void add_log_flags(CLI::App& command) {
  if (command.get_option_no_throw("--log-level") != nullptr) return;
  const auto add = [&](const char* name, void (*set)(const std::string&), const char* what) {
    return command.add_option_function<std::string>(name, set, what)->group(kLogGroup)->take_last();
  };
  // etcd has the last two levels.
  add("--log-level", set_log_level, "the least important lines to print")
      ->envname("PLUMBLINE_LOG_LEVEL")
      ->transform(CLI::IsMember({"debug", "info", "warn", "warning", "error", "panic", "fatal"},
                                CLI::ignore_case))
      ->default_str("info");
  const auto set_format = [](const std::string& format) {
    if (format == "json") log_as_json();
  };
  // "console" is etcd's name for text.
  add("--log-format", set_format, "the form of the lines on standard error")
      ->envname("PLUMBLINE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json", "console"}))
      ->default_str("text");
}

}  // namespace plumbline::process
