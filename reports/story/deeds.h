#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "reports/story/moments.h"

namespace plumbline::reports {

// One thing that a node did in a moment: a clause of a line of the story.
struct Deed {
  enum class Type : std::uint8_t {
    kArrival,   // of a message or a request
    kTraffic,   // the ordinary use of a disk or a connection
    kEffect,    // a message that is sent or lost, or a sync
    kDecision,  // a record, log line, probe, state or answer of the system, or harm done to it
  };
  Type type = Type::kDecision;
  std::string kind;  // without the numbers of this run: "net.send append"
  std::string text;  // "sends append(term 3, prev 7) to n2"
};

// Comparing runs needs no texts, which take most of the time.
enum class Texts : bool { kWithout, kWith };

// In the order in which they happened.
std::vector<Deed> deeds_of(const RunFiles& run, const std::vector<Moment>& moments,
                           const Moment& moment, Texts texts);

// "n2"; "world" for 0.
std::string name_of_node(const Trace& trace, std::uint32_t node);
// The text without its words that contain a digit.
std::string without_numbers(std::string_view text);

}  // namespace plumbline::reports
