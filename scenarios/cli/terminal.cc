#include "scenarios/cli/terminal.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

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

void print_json(const reports::Json& json) { std::printf("%s\n", reports::dumped(json).c_str()); }

void complain(const std::string& line) {
  std::fprintf(stderr, "%s: %s\n", program_invocation_short_name, line.c_str());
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
