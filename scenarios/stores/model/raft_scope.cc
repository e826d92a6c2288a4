#include "scenarios/stores/model/raft_scope.h"

#include <charconv>
#include <optional>
#include <sstream>
#include <string_view>

namespace plumbline::model {
namespace {

// Where the numbers of a walk have room (raft_facts.h, raft_history.h).
constexpr unsigned kReplicasMax = 5;
constexpr unsigned kElectionsMax = 12;
constexpr unsigned kEntriesMax = 12;
constexpr unsigned kOthersMax = 9;

// A word with a number behind it.
struct Counted {
  std::string_view word;
  unsigned RaftScope::*number;
  unsigned most;
  const char* meaning;
  bool always_told = false;
};

constexpr Counted kCounted[] = {
    {"N", &RaftScope::nodes, kReplicasMax, "number of replicas at the start (3)"},
    {"E", &RaftScope::elections, kElectionsMax, "election timeouts", true},
    {"R", &RaftScope::requests, kEntriesMax, "client requests to a leader", true},
    {"C", &RaftScope::crashes, kOthersMax, "crashes that lose unsynced data, each with a restart",
     true},
    {"H", &RaftScope::retries, kOthersMax,
     "rounds of heartbeats, in addition to the first of each leader"},
    {"A", &RaftScope::adds, 2, "requests to add a new replica as a voter"},
    {"D", &RaftScope::removals, kOthersMax, "requests to remove a member"},
    {"X", &RaftScope::replacements, 2, "requests to replace a member by a new replica in one step"},
    {"S", &RaftScope::snapshots, kOthersMax, "snapshots, each with compaction of the log"},
    {"batch-", &RaftScope::batch, 64, "maximum number of entries in one append (64)"},
    {"window-", &RaftScope::window, 32, "maximum number of appends in flight to one follower (32)"},
};

struct Flag {
  std::string_view word;
  bool RaftScope::*flag;
  const char* meaning;
};

constexpr Flag kFlags[] = {
    {"no-op", &RaftScope::noop, "a new leader appends an empty entry"},
    {"pre-vote", &RaftScope::pre_vote,
     "a replica asks for pre-votes before it stands for election"},
    {"sleep", &RaftScope::sleep,
     "heartbeats let the group sleep when they may, and a timeout wakes a replica; implies exact"},
    {"syncs-apart", &RaftScope::syncs_apart,
     "each sync is a separate step; otherwise it is part of the step before, if nothing can happen "
     "in between"},
    {"exact", &RaftScope::exact, "keep messages that can have no effect any more"},
    {"names-apart", &RaftScope::names_apart,
     "treat states that differ only in the names of replicas as different"},
    {"trusting", &RaftScope::trusting,
     "drop messages without the check that they have no effect; this hides some bugs"},
};

Error unknown(std::string_view word) {
  return Error{Errc::kInvalid, "\"" + std::string(word) + "\" is not a word of a scope"};
}

// Null when the word does not begin like this one.
std::optional<Result<unsigned>> number_behind(std::string_view text, const Counted& counted) {
  if (text.substr(0, counted.word.size()) != counted.word) return std::nullopt;
  const std::string_view digits = text.substr(counted.word.size());
  unsigned number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  if (number > counted.most) {
    return Error{Errc::kInvalid, std::string(text) + " is too large; the maximum is " +
                                     std::string(counted.word) + std::to_string(counted.most)};
  }
  return number;
}

Status take(RaftScope& scope, std::string_view word) {
  for (const Flag& flag : kFlags) {
    if (flag.word != word) continue;
    scope.*flag.flag = true;
    return {};
  }
  for (const Counted& counted : kCounted) {
    const auto number = number_behind(word, counted);
    if (!number) continue;
    if (!*number) return number->error();
    scope.*counted.number = **number;
    return {};
  }
  return unknown(word);
}

Status check(const RaftScope& scope) {
  if (scope.nodes == 0 || replicas_of(scope) > kReplicasMax) {
    return Error{Errc::kInvalid,
                 "a scope must have from 1 to " + std::to_string(kReplicasMax) + " replicas"};
  }
  if (scope.batch == 0 || scope.window == 0) {
    return Error{Errc::kInvalid,
                 "batch-0 and window-0 are not possible, because leaders would send nothing"};
  }
  const unsigned departures = departures_of(scope);
  const unsigned entries = scope.requests + scope.adds * 4 + departures * 2 +
                           (scope.noop ? scope.elections + departures : 0);
  if (entries > kEntriesMax) {
    return Error{Errc::kInvalid, "the scope allows " + std::to_string(entries) +
                                     " entries in a log; the maximum is " +
                                     std::to_string(kEntriesMax)};
  }
  return {};
}

}  // namespace

Result<RaftScope> parse_raft_scope(const std::string& text) {
  RaftScope scope;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (const Status taken = take(scope, word); !taken) return taken.error();
  }
  if (const Status checked = check(scope); !checked) return checked.error();
  return scope;
}

std::string describe(const RaftScope& scope) {
  const RaftScope usual;
  std::string text;
  const auto add = [&](const std::string& word) { text += (text.empty() ? "" : " ") + word; };
  for (const Counted& counted : kCounted) {
    const unsigned number = scope.*counted.number;
    if (!counted.always_told && number == usual.*counted.number) continue;
    add(std::string(counted.word) + std::to_string(number));
  }
  for (const Flag& flag : kFlags) {
    if (scope.*flag.flag) add(std::string(flag.word));
  }
  return text;
}

std::vector<std::string> raft_scope_words() {
  std::vector<std::string> lines;
  const auto add = [&](std::string word, const char* meaning) {
    word.resize(12, ' ');
    lines.push_back(word + meaning);
  };
  for (const Counted& counted : kCounted) add(std::string(counted.word) + "n", counted.meaning);
  for (const Flag& flag : kFlags) add(std::string(flag.word), flag.meaning);
  return lines;
}

// Check-quorum is off: that a leader may step down by itself adds nothing to what a crash does to
// it, and that a voter may ignore a candidate adds nothing to what a loss does.
raft::Options options_of(const RaftScope& scope, ReplicaId self) {
  raft::Options options;
  options.self = self;
  options.entries_per_append_max = scope.batch;
  options.inflight_appends_max = scope.window;
  options.trailing_entries = 0;
  options.pre_vote = scope.pre_vote;
  options.check_quorum = false;
  options.noop_on_election = scope.noop;
  return options;
}

}  // namespace plumbline::model
