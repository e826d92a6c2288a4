#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/history.h"
#include "checker/history/result.h"
#include "checker/verdict/verdict.h"
#include "reports/campaign/seed_verdict.h"
#include "reports/run/death.h"
#include "reports/run/race.h"
#include "reports/run/trace_reader.h"
#include "reports/run/why.h"

namespace plumbline::reports {

// One fault as it struck.
struct FaultPeriod {
  std::string id;
  std::string kind;
  std::string family;  // network, process, disk, clock, client; "other" when the file names none.
  std::string nodes;   // "n1, n3"
  std::string amount;
  std::int64_t start_ns = 0;
  std::int64_t end_ns = 0;
};

// A line that a real process has written.
struct LogLine {
  std::int64_t time_ns = 0;
  std::string process;
  std::string text;
};

// One thing that had not happened when a run was judged stuck.
struct Stall {
  std::string kind;
  std::uint32_t node = 0;  // 0: it is about several
  std::string text;
};

// The pages around that of a run, by their paths from it. Each is empty if there is none.
struct RelatedPages {
  std::string campaign;
  std::string original;  // the run that this one was made from
  std::string shrunk;
};

// Everything that a run directory tells of one run. What could not be read is empty and noted.
struct RunFiles {
  std::string scenario;
  std::string scenario_json;  // Indented, complete.
  std::string seed;
  std::string build;
  std::string plant;
  std::string trace_hash;
  std::string replay;
  std::vector<std::pair<std::string, std::string>> overrides;  // Key and value.

  SeedVerdict verdict = SeedVerdict::kIndeterminate;
  std::string property;
  std::string sentence;
  std::optional<std::int64_t> at_ns;      // When it was seen,
  std::optional<std::uint64_t> at_event;  // and during which event of the simulator.
  std::vector<checker::Report> reports;
  std::vector<FaultPeriod> faults;

  checker::History history;
  Trace trace;
  std::vector<std::string> notes;
  std::optional<Why> why;
  std::optional<Death> death;
  std::vector<LogLine> logs;
  std::vector<LogLine> roles;  // each holds until the next of its node: "leader", "down"
  std::vector<std::pair<std::string, std::string>> setup;  // the script of a server, its variables
  std::string identity = {};
  std::string stacks = {};         // of a program; lines of text
  std::vector<Stall> stalls = {};  // The first is the one that counts.
  std::string nodes = {};          // Of a liveness failure: a line about each, after its name.
  std::string check = {};          // The command that judges the history again, if it is known.
  std::string crash_json = {};     // Only a run of `plumbline crash` has that file.
  bool is_of_command = false;      // It has run a plain command, without clients.
  std::optional<Race> race = {};
  bool is_shrunk = false;
  RelatedPages related = {};
  std::string commit = {};          // of its campaign
  std::string replay_by_seed = {};  // see campaign_records.h

  // Whether processes ran, and not the simulator. Such a run has no trace.
  bool is_real() const { return trace_hash == "0000000000000000" && trace.records.empty(); }
  // The report that the sentence is about, which is the checkers' main_finding(). nullptr if they
  // found nothing, or if something else decided the verdict, such as an invariant or a crash.
  const checker::Report* finding() const;
  // Whether only final reads prove the finding. The mistake may then be at any earlier time.
  bool has_only_wrong_ending() const;
  // When the run ended, as far as the files tell: the last time in any of them.
  std::int64_t end_ns() const;
  // The part of the run that a reader must see whole: from the first call to the last return of
  // the witness; without a witness, the last second before the verdict was reached.
  TimeWindow violation_window() const;
};

// REQUIRES only run.json; every other file may be missing or damaged, which is noted.
checker::Result<RunFiles> load_run_files(const std::string& directory);

}  // namespace plumbline::reports
