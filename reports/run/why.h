#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/campaign/share.h"

namespace plumbline::reports {

// What `plumbline why` has found out about a failing run: the contents of why.json. Each share
// counts the futures that fail in the same way as the run.
struct Why {
  struct Point {
    std::int64_t at_us = 0;  // when the futures begin
    Share failed;
  };
  using Curve = std::vector<Point>;  // in the order of time

  // Two neighbouring points of a curve.
  struct Rise {
    bool with_new_faults = false;
    Point from;
    Point to;
    std::vector<std::string> events;  // of the run itself, between these times
    std::uint64_t events_left_out = 0;
  };

  struct Fault {
    std::uint64_t id = 0;
    std::string kind;
    std::int64_t at_us = 0;
    bool run_fails_without = false;  // with all other decisions as in the run
    Share with;                      // futures that begin just before the fault
    Share without;
  };

  // One line of the chain of causes.
  struct Step {
    std::int64_t at_ns = 0;
    std::uint64_t event = 0;  // of the simulator; it may have no record
    std::uint32_t node = 0;   // 0: the world
    std::string text;         // a sentence without the time
    // The node did this work in several events if it waited for its disk or a worker in between.
    std::vector<std::uint64_t> other_events = {};
    // `text` with only its main deed, and the other deeds. Empty if it has no others.
    std::string deed = {};
    std::vector<std::string> details = {};
    bool is_decisive = false;  // the line that most likely has the mistake
    bool is_routine = false;   // the same happens in runs that do not fail
  };

  std::string verdict;
  std::string property;
  std::string trace_hash;
  Curve planned_faults;
  Curve new_faults;
  std::optional<Rise> rise;  // the steepest; none when both curves are flat
  std::vector<Fault> faults;
  std::vector<std::int64_t> plant_ran_at_us;  // the first times, in the plants build
  std::vector<Step> story;                    // in the order of time
  std::vector<std::uint64_t> plant_ran_in;    // all such events
  bool is_preliminary = false;                // no other run has been compared with this one yet
};

std::string why_json(const Why& why);
// Nothing unless the text is such a file.
std::optional<Why> parse_why(const std::string& text);

// For a terminal: the story, and then the futures.
std::string story_text(const Why& why);
std::string why_text(const Why& why);
// The same for the page of the run.
std::string story_section(const Why& why);
std::string why_section(const Why& why);

}  // namespace plumbline::reports
