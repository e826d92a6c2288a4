#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "nodes/base/ids.h"

namespace plumbline::harness {

// Copies what a server adds to its own log files, so that it outlives the host and its disk.
class ExtraLogs {
 public:
  // Gets the name of the log, such as n1.error, and its new bytes.
  using Take = std::function<void(const std::string& name, const std::string& bytes)>;
  // `patterns` are those of EXTRA_LOGS. The files that the host sees lie below `root`.
  void follow(const std::string& root, NodeId node, const std::vector<std::string>& patterns,
              const Take& take);

 private:
  void follow_files(const std::string& root, const std::string& pattern, const std::string& prefix,
                    const Take& take);

  // By device and inode, so that a rotated file is not copied again.
  std::map<std::pair<dev_t, ino_t>, off_t> copied_;
};

}  // namespace plumbline::harness
