#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "nodes/controller/namespaces/command.h"
#include "nodes/machine/sessions.h"
#include "nodes/storage/sqlite.h"

namespace plumbline::namespaces {

// The sessions of clients, in memory and in the table `sessions`. Only the caller that has opened a
// session can use it, because its answers show values.
class SessionTable {
 public:
  // Replaces what is in memory.
  Status load(storage::Sqlite& database);
  // Writes those that have changed.
  void save(storage::Sqlite& database);
  // Instead of save(): those that have changed or were dropped since the last call.
  std::set<SessionId> take_changed();

  SessionId open(LogIndex index, const Command& command);
  // See machine::Sessions.
  std::optional<machine::Answer> answer_once(LogIndex index, const Command& command,
                                             const std::function<machine::Answer()>& execute);

 private:
  machine::Sessions sessions_;
  std::map<SessionId, Bytes> owners_;
};

}  // namespace plumbline::namespaces
