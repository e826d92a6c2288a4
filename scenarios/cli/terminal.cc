#include "scenarios/cli/terminal.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "nodes/base/for_terminal.h"
#include "nodes/base/utf8.h"
#include "reports/text.h"
#include "scenarios/campaign/crashes/watchdog.h"
#include "scenarios/run/run_result.h"
#include "scenarios/system/preflight_progress.h"
#include "sim/simulated_code.h"

namespace plumbline::cli {
namespace {

volatile sig_atomic_t interrupts = 0;
volatile std::int64_t interrupted_at_ms = 0;  // only the handler uses it

std::int64_t monotonic_milliseconds() { return scenarios::monotonic_time().ns / 1'000'000; }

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

// The length of the code at the start of the text, or 0.
std::size_t style_code_bytes(std::string_view text) {
  if (text.starts_with("\r\x1b[K")) return 4;
  if (!text.starts_with("\x1b[")) return 0;
  const std::size_t end = text.find_first_not_of("0123456789;", 2);
  return end != text.npos && text[end] == 'm' ? end + 1 : 0;
}

void print_with_styles(std::string_view text, std::FILE* stream) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t code = style_code_bytes(text.substr(at));
    const std::size_t end = code > 0 ? at + code : text.find_first_of("\r\x1b", at + 1);
    const std::string_view piece = text.substr(at, end - at);
    out += code > 0 ? std::string(piece) : for_terminal(piece);
    at += piece.size();
  }
  std::fputs(reports::without_ci_commands(out).c_str(), stream);
}

[[gnu::format(printf, 1, 0)]] std::string format_values(const char* format, std::va_list values) {
  char* text = nullptr;
  if (::vasprintf(&text, format, values) < 0) return {};
  const std::unique_ptr<char, void (*)(void*)> owner(text, std::free);
  return text;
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
  print_escaped(format_values(format, values), stdout);
  va_end(values);
}

void print_note(const char* format, ...) {
  std::va_list values;
  va_start(values, format);
  print_escaped(format_values(format, values), stderr);
  va_end(values);
}

void print_errors(const std::string& lines) { print_escaped(lines, stderr); }

void print_styled(const std::string& text) { print_with_styles(text, stdout); }

void print_progress(const char* format, ...) {
  std::va_list values;
  va_start(values, format);
  print_with_styles(format_values(format, values), stderr);
  va_end(values);
}

void print_json(const reports::Json& json) { print_json_text(reports::dumped(json) + "\n"); }

void print_json_text(const std::string& json) {
  std::string out;
  for (std::string_view rest = json; !rest.empty();) {
    const std::string character(rest.substr(0, std::max<std::size_t>(1, character_bytes(rest))));
    rest.remove_prefix(character.size());
    if (for_terminal(character) == character) {
      out += character;
      continue;
    }
    const std::string quoted = reports::Json(character).dump(
        -1, ' ', /*ensure_ascii=*/true, reports::Json::error_handler_t::replace);
    out.append(quoted, 1, quoted.size() - 2);
  }
  std::fputs(reports::without_ci_commands(out).c_str(), stdout);
}

void complain(const std::string& line) {
  print_errors(program_invocation_short_name + (": " + line) + "\n");
}

Exit fail_with(Exit exit, const std::string& line) {
  complain(line);
  return exit;
}

void show_slow_preflights() {
  const auto real_time = [] {
    const sim::OutsideScope outside;
    return scenarios::monotonic_time();
  };
  const auto print = [](TrueTime now, const std::string& text) {
    const sim::OutsideScope outside;
    print_errors("preflight, at " + scenarios::seconds_text(now) + " of simulated time: " + text +
                 "\n");
  };
  scenarios::PreflightProgress::show_on({.real_time = real_time, .print = print});
}

bool interrupted() { return interrupts != 0; }

void catch_interrupts() {
  struct sigaction action{};
  action.sa_handler = on_interrupt;
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGTERM, &action, nullptr);
}

std::int64_t milliseconds_since_start() {
  static const std::int64_t started = monotonic_milliseconds();
  return monotonic_milliseconds() - started;
}

}  // namespace plumbline::cli
