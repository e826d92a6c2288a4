#include "real/plumbd/log_line.h"

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <ctime>
#include <set>

#include "nodes/base/quote_json.h"
#include "real/plumbd/line_queue.h"

namespace plumbline::process {
namespace {

std::set<std::string> hidden_levels;
bool lines_are_json = false;

std::string format_log_line(const std::string& level, const std::string& text) {
  using std::chrono::milliseconds;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto whole = std::chrono::duration_cast<milliseconds>(now).count();
  const auto seconds = static_cast<std::time_t>(whole / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char time[sizeof "2026-01-31T12:00:00"];
  std::strftime(time, sizeof time, "%FT%T", &utc);
  const std::string stamp = time + ("." + std::to_string(1000 + whole % 1000).substr(1)) + "Z";
  if (!lines_are_json) return stamp + " " + level + " plumbd: " + text;
  return R"({"time":")" + stamp + R"(","level":")" + level + R"(","message":)" + quote_json(text) +
         "}";
}

std::string describe_gap(std::uint64_t count) {
  const std::string text =
      "has dropped " + std::to_string(count) +
      " lines here, because its log was blocked; check what reads or stores it";
  return format_log_line("warning", text) + "\n";
}

struct Outputs {
  Outputs() { std::atexit(flush_log); }

  LineQueue* log = new LineQueue(STDERR_FILENO, describe_gap);
  LineQueue* output = new LineQueue(STDOUT_FILENO, describe_gap);
};

const Outputs& outputs() {
  static const Outputs kOutputs;
  return kOutputs;
}

}  // namespace

void print_to_log(const std::string& line) { outputs().log->push(line + "\n"); }

void print_to_output(const std::string& line) { outputs().output->push(line + "\n"); }

void flush_log() {
  outputs().log->flush();
  outputs().output->flush();
}

void hide_log_lines(const char* level) { hidden_levels.insert(level); }

void log_as_json() { lines_are_json = true; }

bool logs_as_json() { return lines_are_json; }

void log_refusal(const std::string& text, const char* program) {
  if (lines_are_json) return log_line("error", text);
  print_to_log(program + (": " + text));
}

void log_line(const char* level, const std::string& text) {
  if (!hidden_levels.contains(level)) print_to_log(format_log_line(level, text));
}

void log_notice(NodeId self, const Notice& notice) {
  const bool is_info = notice.level == Notice::Level::kInfo;
  log_line(is_info ? "info" : "warning", "node " + std::to_string(self.value) + " " + notice.text);
}

}  // namespace plumbline::process
