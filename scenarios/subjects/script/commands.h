#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"
#include "nodes/world/tasks.h"
#include "scenarios/processes/launch/child_process.h"

// All that the script of a server needs of its world, beside scenarios::Cluster. No call blocks.
namespace plumbline::harness {

// A running command. It ends with this object.
class Command {
 public:
  virtual ~Command() = default;

  // Reaches all that the command has started.
  virtual void signal(int number) = 0;
  // A command that could not be started ends with code 126, and its log has the reason.
  virtual std::optional<ProcessEnd> ended() = 0;

  // REQUIRES of the following: Lines::kExchanged.
  virtual void send(const std::string& line) = 0;
  virtual bool has_read_all() const = 0;
  virtual void close_input() = 0;
  // Waits until `deadline` for one or more lines.
  virtual std::optional<std::string> receive(Yield& yield, Tasks& tasks, Instant deadline) = 0;
  // What has arrived and was not returned, because it lacks its line end.
  virtual std::string unfinished() const = 0;
};

// It outlives its commands.
class Commands {
 public:
  enum class Lines { kLogged, kExchanged };

  virtual ~Commands() = default;
  // Without a host, the command runs beside the clients.
  virtual std::unique_ptr<Command> start(std::optional<NodeId> host, ChildOptions options,
                                         Lines lines) = 0;
  // For ready(), leader() and their kin.
  virtual std::unique_ptr<Command> start_probe(std::optional<NodeId> host, ChildOptions options) {
    return start(host, std::move(options), Lines::kLogged);
  }
  // The process of the client that runs as this node.
  virtual std::unique_ptr<Command> start_client(NodeId /*client*/, ChildOptions options) {
    return start({}, std::move(options), Lines::kExchanged);
  }

  // A log is named by ChildOptions::output. See last_output() of log_tail.h.
  virtual std::string last_output(const std::string& log) const = 0;
  virtual void clear_output(const std::string& log) = 0;
};

}  // namespace plumbline::harness
