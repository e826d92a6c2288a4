#pragma once

#include <memory>
#include <optional>
#include <string>

#include "real/harness/server/server_file.h"

namespace plumbline::harness {

// A client of `--server`, which gets one operation at a time. If it ends or is late, the outcome is
// unknown, and the next operation gets a new process.
class ClientProcess {
 public:
  // Standard error goes to the client's log in `folder`.
  ClientProcess(const ServerFile& file, const std::string& folder,
                scenarios::ClientContext context);

  // Records the operation, and returns it with its answer.
  checker::Operation call(Yield& yield, checker::Function function, const std::string& key,
                          checker::Value::List arguments);

 private:
  Status start(Yield& yield);
  std::optional<std::string> exchange(Yield& yield, const std::string& request);

  scenarios::ClientContext context_;
  NodeId node_;
  ChildOptions command_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<ProcessTree> process_;
  bool has_answered_ = false;
  int silent_starts_ = 0;
};

}  // namespace plumbline::harness
