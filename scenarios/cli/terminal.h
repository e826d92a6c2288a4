#pragma once

#include <string>

#include "reports/json_fields.h"
#include "reports/terminal.h"
#include "scenarios/cli/exit_code.h"

namespace plumbline::cli {

// How a person or a pipe is spoken to. Results go to standard output, progress and logs to standard
// error.
struct TerminalOptions {
  std::string progress = "auto";  // auto, bar, plain, none
  std::string color = "auto";     // auto, always, never; NO_COLOR counts for auto
};

bool use_color(const TerminalOptions& options);
reports::ProgressStyle progress_style(const TerminalOptions& options);

// The commands print only through the following functions. They escape what a terminal or a CI
// server would obey, so a caller need not know whether its text comes from a node or a file.

// Like printf, on standard output and on standard error.
[[gnu::format(printf, 1, 2)]] void print_text(const char* format, ...);
[[gnu::format(printf, 1, 2)]] void print_note(const char* format, ...);
// Lines on standard error.
void print_errors(const std::string& lines);

// These two keep the codes that colour a text or clear a line, which reports/terminal.h writes.
// The first is for standard output, and the second for standard error.
void print_styled(const std::string& text);
[[gnu::format(printf, 1, 2)]] void print_progress(const char* format, ...);

// On standard output, with the escapes of JSON. The first adds the end of the line.
void print_json(const reports::Json& json);
void print_json_text(const std::string& json);

// "<program>: <line>" on standard error.
void complain(const std::string& line);
// The same for a command that ends because of it. Returns `exit`.
Exit fail_with(Exit exit, const std::string& line);

// From now on, a slow preflight prints its progress on standard error.
void show_slow_preflights();

// True once the user has asked to stop; a second time ends the program at once.
bool interrupted();
void catch_interrupts();

std::int64_t milliseconds_since_start();

}  // namespace plumbline::cli
