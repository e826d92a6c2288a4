#pragma once

#include <memory>
#include <string>
#include <vector>

#include "real/harness/child_process.h"
#include "real/harness/hosts/namespaces.h"
#include "scenarios/workload/workload.h"

namespace plumbline::harness {

// The file of `--server`: functions of the shell (docs/testing/any-server.md).
class ServerFile {
 public:
  static constexpr const char* kShell = "/bin/sh";

  // Errors: kInvalid, with a line that begins with the path.
  static Result<ServerFile> read(const std::string& path);

  // For kShell: runs `commands` with the functions of the file and the variables of one node.
  std::vector<std::string> arguments(const std::vector<scenarios::Server>& servers, NodeId node,
                                     const std::string& commands) const;
  bool knows_leader() const { return knows_leader_; }

 private:
  std::string path_;
  std::string text_;
  bool knows_leader_ = false;
};

// A process that ends together with all that it has started.
struct ProcessTree {
  static Result<std::unique_ptr<ProcessTree>> start(ChildOptions options);

  std::unique_ptr<Namespaces> namespaces;
  std::unique_ptr<ChildProcess> root;
};

}  // namespace plumbline::harness
