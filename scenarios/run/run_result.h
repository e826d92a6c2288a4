#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"
#include "nodes/base/time.h"
#include "reports/campaign/gap.h"
#include "scenarios/run/violation.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

class Nemesis;
using reports::Gap;

enum class RunVerdict {
  kPass,
  kViolation,       // a checker or an invariant says that something happened that must not
  kCrash,           // the program died or an assertion failed
  kLiveness,        // left in peace, the cluster did not finish what it had to
  kIndeterminate,   // nothing wrong was seen, but too little happened, or the checker's budget was
                    // spent
  kNondeterminism,  // the same run twice was not the same
  kInfrastructure,  // the machine, not the run: memory limit, killed worker
};

const char* name_of(RunVerdict verdict);

struct Outcomes {
  std::uint64_t ok = 0;
  std::uint64_t fail = 0;
  std::uint64_t unknown = 0;
};

struct FaultTally {
  std::uint64_t drawn = 0;
  std::uint64_t struck = 0;
  bool is_by_chance = false;  // see Scenario::drawn_kinds
};

// A fault as it happened, in simulated time.
struct FaultPeriod {
  Fault fault;
  TrueTime started;
  TrueTime ended = TrueTime::never();
  bool struck = true;  // known when it has ended
  // The probe that triggered it, or the marks and kinds of messages that it affected.
  std::vector<std::string> met = {};
  // The keys of the decisions that it affects single messages or tasks.
  std::vector<std::string> picks = {};
};

// What clients waited for after faults of one kind: from a fault's start, and from its end, to the
// success of the first write called since.
struct FirstWrites {
  std::vector<Duration> after_start;
  std::vector<Duration> after_end;
  std::uint64_t never = 0;  // writes were called since, and none succeeded
};

// What one run has shown about an assertion inside its programs.
struct AssertionResult {
  std::string id;
  std::string kind;  // always, always-or-unreachable, sometimes, reachable, unreachable
  bool must_hit = false;
  std::string location = {};
  bool was_reached = false;
  bool has_held = false;                  // at least once
  std::optional<Violation> failure = {};  // the first one
};

// The property of a run whose program needs something that the simulator lacks.
inline constexpr const char* kUnsupportedProgram = "unsupported program";

// Everything that is known of a run when it is over. What of it goes to which file:
// reports/FORMAT.md.
struct RunResult {
  RunVerdict verdict = RunVerdict::kPass;
  std::string property;  // what was violated; empty when nothing was
  std::string sentence;
  TrueTime at;  // when it was seen
  std::uint64_t at_event = 0;

  std::uint64_t trace_hash = 0;
  std::uint64_t events = 0;
  TrueTime ended;
  std::map<std::string, Outcomes> functions;
  std::map<FaultKind, FaultTally> faults;
  std::vector<FaultKind> faults_impossible;
  std::map<std::string, std::uint64_t> probes;
  std::vector<std::string> unused_overrides;
  std::uint64_t durable_images_checked = 0;

  checker::History history;
  checker::CheckResult checked;
  std::vector<FaultPeriod> fault_periods;
  std::map<std::string, FirstWrites> first_writes;    // by kind of fault
  std::string stuck = {};                             // see Violation::stuck
  std::map<std::string, std::uint64_t> excuses = {};  // how often each was used
  std::map<std::string, std::uint64_t> skipped = {};  // checks
  // See Violation.
  std::string cause = {};
  std::vector<Stall> stalls = {};
  std::string nodes = {};
  // -- Of runs of a program.
  std::map<std::string, std::uint64_t> messages = {};           // "between nodes", "with services"
  std::map<std::string, std::vector<Duration>> latencies = {};  // by function
  std::string failed_node = {};
  std::string last_output = {};  // of that node
  // Of a crash, or of stuck nodes: all, and the few lines for a terminal. Both are plain text.
  std::string stacks = {};
  std::string brief_stacks = {};
  // The property of the crash as which an earlier release knew this failure. It may be empty.
  std::string former_property = {};
  // "due" and "sent" of those that the rate asks for; "final" of the ending.
  std::map<std::string, std::uint64_t> requests = {};
  bool is_interrupted = false;                       // no replay has its trace hash
  std::map<std::string, std::uint64_t> inputs = {};  // see sim/linux/inputs/inputs.h
  bool has_all_inputs = false;                       // otherwise some program was not traced
  std::map<std::string, std::uint64_t> logs = {};    // a hash of all that each one got
  // What a reader of the verdict should know. It never changes the exit status; a gap does.
  std::vector<std::string> cautions = {};
  std::vector<AssertionResult> assertions = {};  // see assertion_verdict.h
  bool passes_otherwise = false;                 // only assertions have failed
  std::vector<Gap> gaps = {};                    // at most one for each kind and subject
  std::set<std::string> checks = {};             // that have run, apart from those of `checked`
};

// Adds up what became of the operations and of the faults.
void add_tallies(RunResult& result, const checker::History& history, const Nemesis& nemesis);
// Why the run is no pass although nothing was wrong: an operation type that never succeeded, a
// kind of fault that the scenario demands and that never struck, or only faults that this world
// cannot make.
std::optional<std::string> vacuous(const RunResult& result);

// What a fault needs in order to have an effect, and what to change if it has none.
const char* advice_for_effect(FaultKind kind);

// "kill, pause"
std::string names_of(const std::vector<FaultKind>& kinds);
// "12.345 s"
std::string seconds_text(TrueTime time);

}  // namespace plumbline::scenarios
