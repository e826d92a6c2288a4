#include "real/harness/log_tail.h"

#include <filesystem>

namespace plumbline::harness {
namespace {

// Of each log. A node that traces would otherwise keep the harness busy.
constexpr std::uintmax_t kCopiedBytesMax = 4 << 20;

}  // namespace

void LogTail::follow(TrueTime now) {
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, failed)) {
    if (entry.path().extension() != ".log") continue;
    const std::string name = entry.path().stem().string();
    std::uintmax_t& copied = copied_[name];
    if (copied >= kCopiedBytesMax || entry.file_size(failed) == copied) continue;
    std::ifstream log(entry.path());
    log.seekg(static_cast<std::streamoff>(copied));
    std::ofstream lines(folder_ + "/lines.tsv", std::ios::app);
    for (std::string line; copied < kCopiedBytesMax && std::getline(log, line).good();) {
      copied += line.size() + 1;
      if (copied >= kCopiedBytesMax) line = "(further lines are only in " + name + ".log)";
      lines << now.ns << '\t' << name << '\t' << line << '\n';
    }
  }
}

}  // namespace plumbline::harness
