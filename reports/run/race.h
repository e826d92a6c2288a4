#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/run/why.h"

namespace plumbline::reports {

inline constexpr const char* kRaceFile = "race.json";

// What two threads have done around the preemption that decides a failure: the contents of
// race.json. The first thread is the preempted one.
struct Race {
  struct Row {
    std::size_t thread = 0;  // 0 or 1
    std::string text;
    std::vector<std::string> frames = {};  // the innermost one is first
  };

  std::string trace_hash = {};
  Why::Step preemption = {};                // as a line of the chain of causes; the file lacks it
  std::array<std::string, 2> threads = {};  // the second one is empty if none was seen
  std::vector<Row> rows = {};               // in the order of time
  std::vector<std::string> notes = {};
};

std::string race_json(const Race& race);
// Nothing unless the text is such a file.
std::optional<Race> parse_race(const std::string& text);
// Nothing unless the directory has one, of a run with the hash that its run.json has.
std::optional<Race> read_race(const std::string& directory);

// For a terminal. `run` names the run in the heading.
std::string race_text(const Race& race, const std::string& run = "this run");
std::string race_section(const Race& race);
// Makes the preemption the decisive line of the chain of causes.
void blame_race(const Race& race, Why& why);

}  // namespace plumbline::reports
