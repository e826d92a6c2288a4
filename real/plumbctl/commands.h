#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "nodes/base/result.h"
#include "real/command_line/text_option.h"
#include "real/plumbctl/report.h"
#include "real/plumbctl/session.h"
#include "real/plumbctl/tls_flags.h"

namespace plumbline::ctl {

// Options of every command.
struct CommonFlags {
  std::string servers;
  std::string user;
  double timeout_seconds = 5;
  std::string format = "text";
  TlsFlags tls;
  bool hex = false;
  std::optional<std::string> space;  // a namespace
};

void add_common_flags(CLI::App& command, CommonFlags& flags);
void add_namespace_flag(CLI::App& command, CommonFlags& flags);
// Checks an option: a decimal number of 64 bits.
CLI::Validator at_least(std::int64_t least);
// Runs `command` with the servers and the time that the flags name. Reports a wrong list of servers
// instead, or a Failure that the command throws.
Report with_session(const CommonFlags& flags, UniqueFunction<Report(Session&)> command);

// Each adds its commands. The one that is called leaves its report in `report`. All arguments
// outlive the parsing.
void add_key_commands(CLI::App& app, CommonFlags& flags, Report& report);
void add_line_commands(CLI::App& app, CommonFlags& flags, Report& report);
void add_file_commands(CLI::App& app, CommonFlags& flags, Report& report);
void add_token_command(CLI::App& app, CommonFlags& flags, Report& report);
void add_status_command(CLI::App& app, CommonFlags& flags, Report& report);
void add_member_commands(CLI::App& app, CommonFlags& flags, Report& report);

}  // namespace plumbline::ctl
