#include "real/process/log_line.h"

#include <chrono>
#include <cstdio>
#include <ctime>
#include <set>

namespace plumbline::process {
namespace {

std::set<std::string> hidden_levels;

}  // namespace

void hide_log_lines(const char* level) { hidden_levels.insert(level); }

void log_line(const char* level, const std::string& text) {
  if (hidden_levels.contains(level)) return;
  using std::chrono::milliseconds;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto whole = std::chrono::duration_cast<milliseconds>(now).count();
  const auto seconds = static_cast<std::time_t>(whole / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char time[sizeof "2026-01-31T12:00:00"];
  std::strftime(time, sizeof time, "%FT%T", &utc);
  // In one call, so that no other thread writes into the line.
  std::fprintf(stderr, "%s.%03dZ %s plumbd: %s\n", time, static_cast<int>(whole % 1000), level,
               text.c_str());
}

void log_notice(NodeId self, const Notice& notice) {
  const bool is_info = notice.level == Notice::Level::kInfo;
  log_line(is_info ? "info" : "warning", "node " + std::to_string(self.value) + " " + notice.text);
}

}  // namespace plumbline::process
