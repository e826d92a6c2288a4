#pragma once

#include <cstdint>
#include <string>

#include "reports/run/run_files.h"

namespace plumbline::reports::testing {

// Writes the complete trace of a run of n1 to n3 and the client c1, event by event.
class ScriptedRun {
 public:
  static constexpr std::uint32_t kClient = 101;

  struct Sent {
    TraceEvent event;
    std::uint64_t after = 0;
    std::uint32_t to = 0;
    std::uint64_t label = 0;  // 0: bytes of a connection
  };

  ScriptedRun();

  // Begins an event. What follows happens in it.
  ScriptedRun& at(std::int64_t us, std::uint32_t node, std::uint64_t scheduled_by = 0);
  ScriptedRun& receive(std::int64_t us, const Sent& sent);

  Sent send(std::uint32_t to, const std::string& label);
  Sent write(std::uint32_t to) const;
  ScriptedRun& lose(std::uint32_t to, const std::string& label, std::uint32_t fault);
  ScriptedRun& record(const std::string& kind, const std::string& text);
  ScriptedRun& text(TraceText::Type type, const std::string& text);
  // Of the last record.
  ScriptedRun& mishap(TraceMishap::Type type, std::uint32_t fault);
  ScriptedRun& step(const std::string& text);

  RunFiles run;

 private:
  std::uint64_t id_of(const std::string& word);
};

// Fault 4 lasts from 0.4 to 0.8 s and delays a message of n1, which reaches n3 at 1.94 s. An
// invariant fails at 2.62 s. `word` is the message's label, and occurs in each other kind of text.
// A round of heartbeats has five events; the rounds lie between 1 and 1.9 s.
RunFiles late_message_run(const std::string& word = "append", int rounds = 9);

}  // namespace plumbline::reports::testing
