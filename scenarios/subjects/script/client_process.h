#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "scenarios/subjects/script/real_commands.h"
#include "scenarios/subjects/script/server_file.h"

namespace plumbline::harness {

class ClientProcess;
class CommandRun;
struct OwnCalls;

// What the clients of a script share with their cluster. Recorder::reference() points to it.
struct ScriptClients {
  real::EventLoop& loop;
  std::multimap<std::uint32_t, ClientProcess*> all = {};
  Duration slowest_start = {};  // in the rehearsal, up to the first answer
  std::shared_ptr<Commands> commands = real_commands(&loop);
  std::shared_ptr<OwnCalls> own_calls = {};
  std::shared_ptr<CommandRun> tests = {};       // null unless the workload is `commands`
  std::optional<TrueTime> all_dead_since = {};  // no node has had a process since then
  // By process and time of a call: until when a client that was starting had not read it.
  std::map<std::pair<std::int64_t, std::int64_t>, TrueTime> unread_until = {};

  // Each pause needs its own end.
  void pause(std::uint32_t client, bool begins, scenarios::Stages& stages) const;
  // Moves these calls, so that their latency is the server's. REQUIRES: the run has ended.
  void leave_out_starts(checker::History& history) const;
};

// A client of `--server`, which gets one operation at a time. If it ends or is late, the outcome is
// unknown, and the next operation gets a new process.
class ClientProcess {
 public:
  // The beginning of the note of an operation whose process has ended.
  static constexpr const char* kHasEnded = "the client has ended";

  // Standard error goes to the client's log in `folder`.
  ClientProcess(const ServerFile& file, const std::string& folder, scenarios::ClientContext context,
                NodeId node, std::uint32_t id);
  ~ClientProcess();
  ClientProcess(const ClientProcess&) = delete;
  ClientProcess& operator=(const ClientProcess&) = delete;

  // Returns the call with its answer.
  checker::Operation ask(Yield& yield, const checker::Operation& call);
  void signal(int number);

 private:
  checker::Operation exchange(Yield& yield, const checker::Operation& call);
  std::optional<std::string> await_answer(Yield& yield, const checker::Operation& call,
                                          Duration limit);
  std::optional<std::string> await_first_answer(Yield& yield, const checker::Operation& call);
  std::string explain_silence();
  void blame(const std::string& deed);

  scenarios::ClientContext context_;
  ScriptClients& clients_;
  const NodeId node_;
  const std::uint32_t id_;
  const ChildOptions command_;
  const Duration start_within_;
  std::unique_ptr<Command> process_;
  bool is_starting_ = false;  // the process has not read its first line
  bool has_answered_ = false;
  int answers_after_close_ = 0;
};

}  // namespace plumbline::harness
