#include "scenarios/processes/launch/log_tail.h"

#include <deque>
#include <filesystem>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::harness {
namespace {

// Of each log. A node that traces would otherwise keep the harness busy.
constexpr std::uintmax_t kCopiedBytesMax = 4 << 20;

}  // namespace

std::string last_output(const std::string& path) { return last_output_in(std::ifstream(path)); }

std::string last_output_in(std::istream&& file) {
  constexpr std::size_t kLinesMax = 8;
  constexpr std::size_t kColumnsMax = 300;
  std::deque<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    if (!line.empty()) lines.push_back(line);
    if (lines.size() > kLinesMax) lines.pop_front();
  }
  std::string text;
  for (const std::string& line : lines)
    text += "\n  | " + for_terminal(inputs::masked(line).substr(0, kColumnsMax));
  return text;
}

void LogTail::mask_logs() const {
  if (inputs::secrets_in_use().empty()) return;
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, failed)) {
    if (!entry.is_regular_file(failed) || entry.path().extension() == ".tsv") continue;
    const std::string text = inputs::bytes_of_file(entry.path());
    if (const std::string shown = inputs::masked(text); shown != text)
      std::ofstream(entry.path(), std::ios::binary) << shown;
  }
}

void LogTail::follow(TrueTime now) {
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, failed)) {
    if (entry.path().extension() != ".log") continue;
    const std::string name = entry.path().stem().string();
    std::uintmax_t& copied = copied_[name];
    if ((copied >= kCopiedBytesMax && !reader_) || entry.file_size(failed) <= copied) continue;
    std::ifstream log(entry.path());
    log.seekg(static_cast<std::streamoff>(copied));
    std::ofstream lines(folder_ + "/lines.tsv", std::ios::app);
    for (std::string line; std::getline(log, line) && (has_ended_ || !log.eof());) {
      if (reader_) reader_(name, line);
      if (std::exchange(copied, copied + line.size() + 1) >= kCopiedBytesMax) continue;
      if (copied >= kCopiedBytesMax) line = "(further lines are only in " + name + ".log)";
      lines << now.ns << '\t' << name << '\t' << inputs::masked(line) << '\n';
    }
  }
}

}  // namespace plumbline::harness
