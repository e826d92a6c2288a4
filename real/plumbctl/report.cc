#include "real/plumbctl/report.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "nodes/base/json/json.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

std::string json_of(const Report& report) {
  nlohmann::ordered_json object = {{"outcome", name_of(report.outcome)}};
  if (report.outcome != Outcome::kDone) add_bytes(object, "message", report.text, /*hex=*/false);
  object.update(report.fields);
  return dump_json(object) + "\n";
}

std::string text_for_terminal(const std::string& value) {
  std::string text = printable(value);
  if (!text.ends_with('\n')) text += '\n';
  return text;
}

int write_out(const std::string& text, Outcome outcome) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return exit_code(outcome);
  std::fprintf(stderr, "plumbctl: cannot write to standard output: %s\n", std::strerror(errno));
  return exit_code(Outcome::kUsage);
}

}  // namespace

int print(const Report& report, bool json) {
  if (report.is_printed) return exit_code(report.outcome);
  if (json) return write_out(json_of(report), report.outcome);
  if (report.outcome == Outcome::kDone) {
    const bool escape = report.is_value && ::isatty(STDOUT_FILENO) != 0;
    return write_out(escape ? text_for_terminal(report.text) : report.text, report.outcome);
  }
  const int code = report.details.empty() ? exit_code(report.outcome)
                                          : write_out(report.details, report.outcome);
  std::fprintf(stderr, "plumbctl: %s\n", report.text.c_str());
  return code;
}

}  // namespace plumbline::ctl
