#pragma once

#include <sys/types.h>

#include <map>
#include <string>

namespace plumbline::harness {

// Copies what a server adds to its own log files, so that it outlives the host and its disk.
class ExtraLogs {
 public:
  // Appends the new bytes of each file that matches the pattern of the shell to `prefix`NAME.log.
  void follow(const std::string& pattern, const std::string& prefix);

 private:
  // By device and inode, so that a rotated file is not copied again.
  std::map<std::pair<dev_t, ino_t>, off_t> copied_;
};

}  // namespace plumbline::harness
