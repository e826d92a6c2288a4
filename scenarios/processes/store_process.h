#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "real/asio/reserved_port.h"
#include "scenarios/processes/launch/child_process.h"

namespace plumbline::harness {

// One node of the cluster: its ports and files, which stay, and its process, which comes and
// goes.
class StoreProcess {
 public:
  struct Options {
    NodeId node;
    std::string program;
    std::string log;                  // of all its processes, one after the other
    bool may_die_of_sigterm = false;  // a foreign program, which ends in its own ways
    std::string host = {};            // its own IP address; empty: free ports of loopback
    int namespaces = -1;
    std::vector<std::string> environment = {};
  };

  explicit StoreProcess(Options options) : options_(std::move(options)) {}

  NodeId node() const { return options_.node; }
  const std::string& log() const { return options_.log; }
  Address peers_address() const;
  Address clients_address() const;
  // For its next start.
  void set_program(std::string program) { options_.program = std::move(program); }
  void set_arguments(std::vector<std::string> arguments) { arguments_ = std::move(arguments); }
  void set_variables(std::vector<std::string> variables) { variables_ = std::move(variables); }
  std::vector<std::string> environment() const;

  // Nothing when it is up. Errors: kNotFound, kIo.
  Status start();
  // Ends its process at an instant.
  void kill();
  // Asks its process to end in good order. Until that has ended, start() kills it first.
  void terminate();
  // REQUIRES: it is not up.
  void await_end() {
    if (child_) child_->wait();
  }
  void signal(int number);
  bool is_up();
  // Whether its last process is gone, and no longer on its way.
  bool has_ended() { return !child_ || child_->ended(); }
  // Whether the process that runs now has said that it serves clients.
  bool is_ready();
  // A process that nobody had killed ended, or not in good order when it was asked to: how, and its
  // last words. The first one counts.
  const std::optional<std::string>& died_by_itself();
  // While this is allowed, an exit is a halt and no death. So is a signal, in a foreign program.
  void allow_halt(bool is_allowed);
  bool has_halted() { return !is_up() && has_halted_; }
  // Whether it has ended after terminate(), and this was not asked since.
  bool take_orderly_end() { return !is_up() && std::exchange(has_ended_in_order_, false); }
  struct Exit {
    ProcessEnd end;
    bool was_asked = false;  // by terminate()
    std::string output;
  };
  // How its last process has ended, unless that was killed, or this was asked since.
  std::optional<Exit> take_exit();
  bool died_by_signal() const { return died_by_signal_; }
  pid_t process() const { return child_ ? child_->id() : 0; }

 private:
  enum class Ending { kNotExpected, kAsked, kKilled };

  void notice_end();
  void note_death(const std::string& how, const ProcessEnd& end);

  Options options_;
  std::vector<std::string> arguments_;
  std::vector<std::string> variables_;  // beside those of the options
  real::ReservedPort peers_port_;
  real::ReservedPort clients_port_;
  std::unique_ptr<ChildProcess> child_;
  Ending ending_ = Ending::kNotExpected;
  std::uint64_t log_begins_at_ = 0;  // of the process that runs now
  std::optional<std::string> died_;
  std::optional<Exit> exit_;
  bool died_by_signal_ = false;
  bool may_halt_ = false;
  bool has_halted_ = false;
  bool has_ended_in_order_ = false;
};

}  // namespace plumbline::harness
