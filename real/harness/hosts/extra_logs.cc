#include "real/harness/hosts/extra_logs.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "real/harness/hosts/handle.h"
#include "real/harness/hosts/host_folders.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::harness {

void ExtraLogs::follow(const std::string& root, NodeId node,
                       const std::vector<std::string>& patterns, const Take& take) {
  constexpr std::string_view kTemporary = "$TMPDIR";
  for (std::string pattern : patterns) {
    if (pattern.starts_with(kTemporary)) pattern.replace(0, kTemporary.size(), host_tmpdir(node));
    follow_files(root + (std::filesystem::path(host_data(node)) / pattern).string(),
                 scenarios::name_of(node) + ".", take);
  }
}

void ExtraLogs::follow_files(const std::string& pattern, const std::string& prefix,
                             const Take& take) {
  constexpr off_t kStepBytesMax = 4 << 20;
  glob_t found{};
  ::glob(pattern.c_str(), 0, nullptr, &found);
  const std::vector<std::filesystem::path> paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  for (const std::filesystem::path& path : paths) {
    // The time of access shows whether the server has read a file.
    const Handle file(::open(path.c_str(), O_RDONLY | O_NOATIME | O_NONBLOCK | O_CLOEXEC));
    struct stat facts {};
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
