#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "scenarios/client/recorder.h"
#include "scenarios/stores/etcd/referee/ledger.h"

namespace plumbline::etcd {
class Machine;
}

namespace plumbline::scenarios::referee {

// Keys with this prefix belong to workloads that only the referee judges.
inline constexpr char kRefereedKeys[] = "~";

// Fills the ledger from the committed commands. It applies each to a state machine of its own, and
// compares the answer with the models. From that machine, the ledger takes only the changes of
// keys, which the history judges, and the ids that the store chooses for leases.
class LogJudge {
 public:
  using Changes = std::vector<pb::KeyValue>;  // of one revision; version 0: deleted
  // Called for each revision that changes refereed keys.
  using Notify = std::function<void(const Changes& changes, bool is_end_of_lease)>;

  // REQUIRES: the ledger and the recorder outlive this.
  LogJudge(Ledger& ledger, Recorder& recorder, Drift drift, Notify notify);
  ~LogJudge();

  // Takes the entry after Ledger::last. `bytes` is empty if the entry is no command.
  void append(BytesView bytes);

 private:
  struct Command;
  struct Session {
    std::string owner;
    std::map<std::uint64_t, std::string> answered;  // the user of each sequence number
  };

  Command apply(BytesView bytes);
  // False if the session has kept the command from being executed.
  bool follow_session(const Command& command);
  // False if the command was refused.
  bool judge_rights(const Command& command);
  void follow_accounts(const Command& command);
  void follow_leases(const Command& command);
  void follow_grant(const Command& command);
  void end_leases(const Command& command, const std::vector<std::int64_t>& ids);
  void follow_keys(const Command& command);
  LeaseLife* find_lease(std::int64_t id);
  void object(const char* property, const std::string& what);

  Ledger& ledger_;
  Recorder& recorder_;
  Drift drift_;
  Notify notify_;
  std::unique_ptr<etcd::Machine> machine_;
  std::map<std::uint64_t, Session> sessions_;
};

}  // namespace plumbline::scenarios::referee
