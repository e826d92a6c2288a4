#include "real/process/log_line.h"

#include <chrono>
#include <cstdio>
#include <ctime>
#include <set>

#include "nodes/base/quote_json.h"

namespace plumbline::process {
namespace {

std::set<std::string> hidden_levels;
bool lines_are_json = false;

}  // namespace

void hide_log_lines(const char* level) { hidden_levels.insert(level); }

void log_as_json() { lines_are_json = true; }

bool logs_as_json() { return lines_are_json; }

void log_refusal(const std::string& text, const char* program) {
  if (lines_are_json) return log_line("error", text);
  std::fprintf(stderr, "%s: %s\n", program, text.c_str());
}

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
  const int fraction = static_cast<int>(whole % 1000);
  // In one call, so that no other thread writes into the line.
  if (lines_are_json) {
    std::fprintf(stderr, "{\"time\":\"%s.%03dZ\",\"level\":\"%s\",\"message\":%s}\n", time,
                 fraction, level, quote_json(text).c_str());
  } else {
    std::fprintf(stderr, "%s.%03dZ %s plumbd: %s\n", time, fraction, level, text.c_str());
  }
}

void log_notice(NodeId self, const Notice& notice) {
  const bool is_info = notice.level == Notice::Level::kInfo;
  log_line(is_info ? "info" : "warning", "node " + std::to_string(self.value) + " " + notice.text);
}

}  // namespace plumbline::process
