// print_calls: the table of system calls, from which call_table_test.py makes the lists of
// docs/testing/system-calls.md.

#include <fmt/format.h>

#include <cerrno>
#include <map>
#include <string>

#include "sim/linux/supervisor/call_table.h"

namespace plumbline::supervisor {
namespace {

const char* name_of(Handler handler) {
  switch (handler) {
    case Handler::kProc: return "proc";
    case Handler::kNet: return "network";
    case Handler::kDisk: return "disk";
    case Handler::kClocks: return "clocks";
    case Handler::kFutexes: return "futexes";
    case Handler::kIo: return "descriptors";
    case Handler::kIpc: return "IPC";
    case Handler::kKernel: return "kernel";
    case Handler::kMachine: return "machine";
    case Handler::kOptions: return "options";
    case Handler::kPairs: return "local sockets";
    case Handler::kPaths: return "paths";
    case Handler::kPolls: return "polls";
    case Handler::kProcesses: return "processes";
    case Handler::kReadOnly: return "read-only files";
    case Handler::kSignals: return "signals";
    case Handler::kTimers: return "timers";
    case Handler::kUsers: return "users";
  }
  return "";
}

std::string describe(const Treatment& treatment) {
  static const std::map<int, std::string> errors = {{EINVAL, "EINVAL"},
                                                    {ENOSPC, "ENOSPC"},
                                                    {ENOSYS, "ENOSYS"},
                                                    {EPERM, "EPERM"},
                                                    {EROFS, "EROFS"}};
  std::string text;
  const auto add = [&](const std::string& part) {
    text += (text.empty() ? "" : "; otherwise ") + part;
  };
  if (treatment.passes_if != nullptr) add(std::string("pass ") + treatment.passes_if->text);
  std::string models;
  for (const Handler handler : treatment.handlers())
    models += std::string(models.empty() ? "model: " : ", ") + name_of(handler);
  if (!models.empty()) add(models);
  switch (treatment.ending) {
    case Treatment::kNeverStops:
    case Treatment::kPasses: add("pass"); break;
    case Treatment::kHandled: break;
    case Treatment::kFails: add("fail with `" + errors.at(treatment.error) + "`"); break;
    case Treatment::kRefused: add("refuse"); break;
  }
  return text;
}

void print_row(const std::string& call, const std::string& number, const CallRow& row) {
  const std::string on_node = describe(row.on_node), on_host = describe(row.on_host);
  fmt::print("| {} | {} | {} | {} |\n", call, number, on_host, on_node);
}

}  // namespace
}  // namespace plumbline::supervisor

int main() {
  using namespace plumbline::supervisor;
  std::map<std::string, const CallRow*> by_name;
  for (const CallRow& row : call_rows()) by_name[row.name] = &row;
  fmt::print("## Calls\n\n| call | number | `--server` | `--bin` |\n|---|--:|---|---|\n");
  for (const auto& [name, row] : by_name)
    print_row("`" + name + "`", std::to_string(row->number), *row);
  print_row("any other", "", row_of(-1));
}
