#pragma once

#include <string>

#include "nodes/base/ids.h"
#include "nodes/world/notice.h"

namespace plumbline::process {

// Lines on standard error, with time and level:
//
//   2026-01-31T12:00:00.123Z info plumbd: node 1 leads in term 3
void log_line(const char* level, const std::string& text);
// From now on no line of this level is printed. REQUIRES: no other thread runs yet.
void hide_log_lines(const char* level);
// From now on each line is a JSON object with "time", "level" and "message". REQUIRES: the same.
void log_as_json();
bool logs_as_json();
// Why a command cannot run. As text, this line has no time and no level.
void log_refusal(const std::string& text, const char* program = "plumbd");
void log_notice(NodeId self, const Notice& notice);

// Print a line as it is, on standard error or standard output. Like the functions above, they queue
// it if that stream is blocked; see line_queue.h.
void print_to_log(const std::string& line);
void print_to_output(const std::string& line);
// Gives the queued lines of each stream up to 2 s. Call it before _exit(); exit() calls it itself.
void flush_log();

}  // namespace plumbline::process
