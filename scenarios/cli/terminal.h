#pragma once

#include <string>

#include "reports/json_fields.h"
#include "reports/terminal.h"

namespace plumbline::cli {

// How a person or a pipe is spoken to. Results go to standard output, progress and logs to standard
// error.
struct TerminalOptions {
  std::string progress = "auto";  // auto, bar, plain, none
  std::string color = "auto";     // auto, always, never; NO_COLOR counts for auto
};

bool use_color(const TerminalOptions& options);
reports::ProgressStyle progress_style(const TerminalOptions& options);

// Like printf, for lines with text from a node or a file. Neither a terminal nor a CI server obeys
// what this and the next three print.
[[gnu::format(printf, 1, 2)]] void print_text(const char* format, ...);
// Lines on standard error.
void print_errors(const std::string& lines);

// One line on standard output.
void print_json(const reports::Json& json);

// "<program>: <line>" on standard error.
void complain(const std::string& line);

// True once the user has asked to stop; a second time ends the program at once.
bool interrupted();
void catch_interrupts();

std::int64_t milliseconds_since_start();

}  // namespace plumbline::cli
