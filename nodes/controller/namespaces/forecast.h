#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "nodes/controller/namespaces/command.h"
#include "nodes/controller/namespaces/follower.h"
#include "nodes/controller/namespaces/session_table.h"

namespace plumbline::namespaces {

// Answers puts without conditions from memory, exactly as the Writer will when it executes them.
// Each command of the log goes to either execute() or note(), in the order of the log.
class Forecast {
 public:
  // With the state of the Writer.
  Forecast(Summary summary, SessionTable sessions)
      : summary_(std::move(summary)), sessions_(std::move(sessions)) {}

  // Takes the keys and values out of `command`. None: the answer depends on the tables.
  std::optional<machine::Answer> execute(LogIndex index, Command& command);
  // Ends a batch of which execute() has answered all commands.
  Changes take_changes();

  // The Writer has given this answer.
  void note(LogIndex index, const Command& command, const machine::Answer& answer);
  // Ends any other batch, with the summary of the Writer.
  void continue_from(const Summary& summary);

  Revision revision() const { return summary_.revision; }

 private:
  machine::Answer put(Command& command);

  Summary summary_;
  SessionTable sessions_;
  std::vector<Commit> commits_;  // of this batch
};

}  // namespace plumbline::namespaces
