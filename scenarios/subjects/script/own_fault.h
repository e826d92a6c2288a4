#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/time.h"
#include "scenarios/subjects/script/real_commands.h"
#include "scenarios/subjects/script/server_file.h"

namespace plumbline::harness {

// A fault of a server's script on one host: its function runs, and at the end its cure.
class OwnFault {
 public:
  OwnFault(const ChildOptions& strike, std::optional<ChildOptions> cure,
           std::shared_ptr<Commands> commands = real_commands(), std::optional<NodeId> host = {});

  // A function that still runs, such as a busy loop, has struck too.
  bool has_struck() const;
  // Kills the function, if it still runs.
  void end();
  // Call it often. It repeats the cure until that succeeds.
  void follow(TrueTime now);
  bool is_over() const { return has_ended_ && !cure_; }

 private:
  std::shared_ptr<Commands> commands_;
  std::optional<NodeId> host_;
  std::unique_ptr<Command> striking_;
  std::unique_ptr<Command> curing_;
  std::optional<ChildOptions> cure_;  // nothing if none is needed any more
  TrueTime next_attempt_;
  bool has_ended_ = false;
};

// NAME of its function fault_NAME. A swarm draws no names.
std::string name_of_own(const ServerFile& file, const scenarios::Fault& fault);
OwnFault begin_own_fault(const ServerFile& file, const std::vector<scenarios::Server>& servers,
                         const std::string& name, NodeId host, const std::string& log,
                         std::shared_ptr<Commands> commands);

}  // namespace plumbline::harness
