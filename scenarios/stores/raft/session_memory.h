#pragma once

#include <string>

#include "nodes/base/hash.h"
#include "nodes/machine/sessions.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// For System::memory. It does not use the encoding of sessions, which is under test.
inline MemoryPart memory_of_sessions(const machine::Sessions& sessions) {
  std::string text;
  const auto add_line = [&text](const char* name, auto... numbers) {
    text += (std::string(name) + ... + (" " + std::to_string(numbers))) + "\n";
  };
  for (const auto& [id, session] : sessions.all()) {
    add_line("session", id.value, session.owner, session.last_used.value, session.idle_entries,
             session.first_unfinished.value);
    for (const auto& [sequence, answer] : session.answers) {
      add_line("answer", id.value, sequence.value, static_cast<int>(answer.outcome),
               answer.revision.value, answer.value ? hash_bytes(*answer.value) : 0);
    }
  }
  for (const auto& [index, id] : sessions.by_use()) add_line("use", id.value, index.value);
  for (const auto& [index, id] : sessions.deadlines()) add_line("deadline", id.value, index.value);
  add_line("bytes", sessions.encoded_bytes());
  return {"sessions", text};
}

}  // namespace plumbline::scenarios
