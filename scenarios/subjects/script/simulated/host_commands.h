#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "scenarios/subjects/script/commands.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::servers {

// The node for the commands that run beside the clients.
inline constexpr NodeId kScriptNode{998};

// Without callbacks.
hosts::Launch launch_of(NodeId host, const harness::ChildOptions& options);

// The commands of a script, on simulated hosts. Their logs stay in memory.
class HostCommands final : public harness::Commands {
 public:
  using TakeLine = std::function<void(NodeId, const std::string& log, const std::string& line)>;
  using TakeRemark = std::function<void(NodeId, const std::string& text)>;

  // Without `take_remark`, the remarks of the supervisor go to the logs.
  explicit HostCommands(std::shared_ptr<hosts::Hosts> hosts, TakeLine take_line = {},
                        TakeRemark take_remark = {});

  // For a NodeFactory: a host, and on it what `make_tenant` returns. This object outlives it.
  std::unique_ptr<Node> boot(World& world,
                             const std::function<std::unique_ptr<Node>()>& make_tenant = {});
  hosts::Hosts& hosts() const { return *hosts_; }
  // REQUIRES: the node is up.
  hosts::Host& host(NodeId node) const;

  // `told` has the role, and the callbacks for ends and crashes. They are not called at the end of
  // the host.
  std::unique_ptr<harness::Command> launch(NodeId host, const harness::ChildOptions& options,
                                           Lines lines, const hosts::Launch& told = {});
  std::unique_ptr<harness::Command> start(std::optional<NodeId> host, harness::ChildOptions options,
                                          Lines lines) override;
  std::unique_ptr<harness::Command> start_probe(std::optional<NodeId> host,
                                                harness::ChildOptions options) override {
    return launch(host.value_or(kScriptNode), options, Lines::kLogged,
                  {.role = supervisor::Role::kProbe});
  }
  std::unique_ptr<harness::Command> start_client(NodeId client,
                                                 harness::ChildOptions options) override;
  // From now on, the first clients start from their parked runtimes.
  void park_runtimes() { parks_runtimes_ = true; }

  // The lines of a log whose name ends in ".log" also go to the trace.
  void add_output(NodeId host, const std::string& log, std::string_view bytes);
  std::string last_output(const std::string& log) const override;
  void clear_output(const std::string& log) override {
    logs_.erase(log);
    masks_.erase(log);
  }
  // The end of each, by its name. Only TakeLine gets their secrets.
  const std::map<std::string, std::string>& logs() const { return logs_; }
  // The crashes that have ended commands of start(), by the name of the log.
  const std::map<std::string, frames::Stack>& crashes() const { return crashes_; }

 private:
  class Booted;

  std::shared_ptr<hosts::Hosts> hosts_;
  TakeLine take_line_;
  TakeRemark take_remark_;
  bool parks_runtimes_ = false;
  std::map<NodeId, Booted*> booted_;
  std::map<std::string, std::string> logs_;
  std::map<std::string, frames::Stack> crashes_;
  std::map<std::string, inputs::LogMask> masks_;
};

}  // namespace plumbline::servers
