#include "scenarios/processes/hosts/extra_logs.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "scenarios/cluster/cluster.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/host_paths.h"

namespace plumbline::harness {
namespace {

std::vector<std::filesystem::path> matches_on_host(const std::string& root,
                                                   const std::string& pattern) {
  const std::string above = pattern.substr(0, pattern.rfind('/', pattern.find_first_of("*?[\\")));
  const Descriptor folder = open_on_host(root, above + "/", O_PATH);
  const std::string ours = folder.path();
  glob_t found{};
  ::glob((ours + pattern.substr(above.size())).c_str(), 0, nullptr, &found);
  std::vector<std::filesystem::path> paths;
  for (std::size_t i = 0; i < found.gl_pathc; ++i)
    paths.emplace_back(above + (found.gl_pathv[i] + ours.size()));
  ::globfree(&found);
  return paths;
}

}  // namespace

void ExtraLogs::follow(const std::string& root, NodeId node,
                       const std::vector<std::string>& patterns, const Take& take) {
  constexpr std::string_view kTemporary = "$TMPDIR";
  for (std::string pattern : patterns) {
    if (pattern.starts_with(kTemporary)) pattern.replace(0, kTemporary.size(), host_tmpdir(node));
    follow_files(root, std::filesystem::path(host_data(node)) / pattern,
                 scenarios::name_of(node) + ".", take);
  }
}

void ExtraLogs::follow_files(const std::string& root, const std::string& pattern,
                             const std::string& prefix, const Take& take) {
  constexpr off_t kStepBytesMax = 4 << 20;
  for (const std::filesystem::path& path : matches_on_host(root, pattern)) {
    // The time of access shows whether the server has read a file.
    const Descriptor file = open_on_host(root, path, O_RDONLY | O_NOATIME | O_NONBLOCK);
    struct stat facts{};
    if (::fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) continue;
    off_t& copied = copied_[{facts.st_dev, facts.st_ino}];
    if (facts.st_size < copied) copied = 0;  // it was written anew
    std::string bytes(static_cast<std::size_t>(std::min(facts.st_size - copied, kStepBytesMax)),
                      '\0');
    const ssize_t count = ::pread(file.get(), bytes.data(), bytes.size(), copied);
    if (count <= 0) continue;
    copied += count;
    const std::string name = path.extension() == ".log" ? path.stem() : path.filename();
    take(prefix + name, bytes.substr(0, static_cast<std::size_t>(count)));
  }
}

}  // namespace plumbline::harness
