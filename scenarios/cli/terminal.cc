#include "scenarios/cli/terminal.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>

#include "nodes/base/for_terminal.h"
#include "reports/text.h"

namespace plumbline::cli {
namespace {

volatile sig_atomic_t interrupts = 0;
volatile std::int64_t interrupted_at_ms = 0;  // only the handler uses it

std::int64_t monotonic_milliseconds() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

// The program timeout sends its signal twice: to its child, and to the process group.
void on_interrupt(int) {
  constexpr std::int64_t kSameInterruptMs = 500;
  if (interrupts == 0) interrupted_at_ms = monotonic_milliseconds();
  if (interrupts != 0 && monotonic_milliseconds() > interrupted_at_ms + kSameInterruptMs)
    ::_exit(130);
  interrupts = 1;
}

void print_escaped(std::string_view lines, std::FILE* stream) {
  std::fputs(reports::without_ci_commands(for_terminal(lines)).c_str(), stream);
}

}  // namespace

bool use_color(const TerminalOptions& options) {
  if (options.color != "auto") return options.color == "always";
  return ::isatty(STDOUT_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr;
}

reports::ProgressStyle progress_style(const TerminalOptions& options) {
  if (options.progress == "bar") return reports::ProgressStyle::kBar;
  if (options.progress == "plain") return reports::ProgressStyle::kPlain;
  if (options.progress == "none") return reports::ProgressStyle::kNone;
  return ::isatty(STDERR_FILENO) == 1 ? reports::ProgressStyle::kBar
                                      : reports::ProgressStyle::kPlain;
}

void print_text(const char* format, ...) {
  std::va_list values;
  va_start(values, format);
  char* text = nullptr;
  const int length = ::vasprintf(&text, format, values);
  va_end(values);
  if (length < 0) return;
  print_escaped(text, stdout);
  std::free(text);
}

void print_errors(const std::string& lines) { print_escaped(lines, stderr); }

void print_json(const reports::Json& json) {
  std::puts(reports::without_ci_commands(reports::dumped(json)).c_str());
}

void complain(const std::string& line) {
  print_errors(program_invocation_short_name + (": " + line) + "\n");
}

bool interrupted() { return interrupts != 0; }

void catch_interrupts() {
  struct sigaction action {};
  action.sa_handler = on_interrupt;
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGTERM, &action, nullptr);
}

std::int64_t milliseconds_since_start() {
  static const std::int64_t started = monotonic_milliseconds();
  return monotonic_milliseconds() - started;
}

}  // namespace plumbline::cli
