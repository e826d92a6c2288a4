#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/controller/namespaces/entry.h"
#include "nodes/machine/sessions.h"
#include "nodes/service/access/rights.h"

namespace plumbline::namespaces {

inline constexpr std::size_t kNameBytesMax = 4096;  // of a key, and of a namespace
inline constexpr std::size_t kValueBytesMax = 1 << 20;
inline constexpr std::size_t kItemsMax = 50'000;
// Rows, indexes and events repeat the name of the namespace for each item of a batch.
inline constexpr std::size_t kRepeatedNameBytesMax = 8 << 20;
// Replaced values move to the history, and SQLite keeps them in memory until the commit.
inline constexpr std::size_t kReplacedBytesMax = 32 << 20;
inline constexpr std::int64_t kTtlMsMax = 1'000'000'000'000;  // 31 years

// What to do with one key. It has at most one of `value`, `delta` and `restore`; with none, the key
// is deleted.
struct Item {
  std::string key;
  std::optional<Value> value;
  std::int64_t ttl_ms = 0;            // of `value`; zero: it does not expire
  std::optional<std::int64_t> delta;  // is added to an int
  std::optional<Revision> restore;    // the value at this revision is written again

  std::optional<Revision> if_revision;  // zero: the key must be absent
  bool if_exists = false;
  std::optional<std::string> expected;  // text_of() the value

  // The answer reveals something of the key.
  bool reads() const { return delta || restore || if_revision || if_exists || expected; }
};

// The leader's own command: deletes expired keys and old history, and publishes its address.
struct Tick {
  ReplicaId leader;
  std::string address;
  Duration history_age;
  std::uint64_t history_bytes = 0;
};

struct Command {
  // The numbers stand in the log.
  enum class Kind : std::uint8_t { kWrite, kOpenSession, kPutToken, kRevokeToken, kTick };

  Kind kind = Kind::kWrite;
  std::string space;      // the namespace
  std::int64_t time = 0;  // seconds since 1970, by the clock of the member that takes the request
  // They take effect together. If a key occurs twice, its last item counts.
  std::vector<Item> writes;
  Duration clock;            // see with_clock()
  Bytes caller;              // the digest of the client's token; empty: the client has all rights
  machine::Attempt attempt;  // without a session, each copy of a write takes effect
  // Chosen when a session is opened. It distinguishes sessions with one id, which occur when a
  // store is restored or replaced.
  std::uint64_t nonce = 0;
  access::Token token;
  Tick tick;
};

// The member that took the request may not have known of a revocation yet.
bool is_allowed(const Command& command, const access::Rights& rights);
// It deletes keys, and writes none.
bool only_deletes(const Command& command);
inline std::size_t repeated_name_bytes(const Command& command) {
  return command.writes.size() * command.space.size();
}
inline bool may_replace_too_much(const Command& command) {
  return command.writes.size() * kValueBytesMax > kReplacedBytesMax;
}

// What became of a command. The numbers stand in the answers of sessions.
enum class Verdict : std::uint8_t {
  kDone,
  kMismatch,   // a condition does not hold
  kConflict,   // the state allows no such change
  kAbsent,     // there is no value to restore
  kForgotten,  // a revision or a session
  kDenied,     // the caller lacks a right
  kTooLarge,   // the values that a batch replaces
};
struct Outcome {
  Verdict verdict = Verdict::kDone;
  // kDone: the sum of an increment, or the id of a new session. Otherwise the reason, for people.
  std::string text;
  Revision revision;
};
machine::Answer to_answer(const Outcome& outcome);
Outcome outcome_of(const machine::Answer& answer);

// Why no state could execute a command.
struct Problem {
  bool is_too_large = false;
  std::string text;  // for people
};
// None: it may enter the log.
std::optional<Problem> problem_of(const Command& command);
// `what` is "key" or "namespace", for example.
std::optional<Problem> problem_of_name(const char* what, std::string_view name);
// All names that begin with `prefix`.
KeyRange names_with(std::string_view prefix);

// As it stands in the log.
Bytes encode(const Command& command);
// An encoded command with the leader's reading of the log's clock
// (nodes/service/lease/log_clock.h).
Bytes with_clock(BytesView command, Duration clock);
// None: another version has written it, or it is no command.
std::optional<Command> decode_command(BytesView bytes);

}  // namespace plumbline::namespaces
