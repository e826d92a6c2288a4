#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "checker/history/operation.h"
#include "checker/history/result.h"
#include "checker/history/workloads.h"

namespace plumbline::checker {

// What the answers of a source mean, where sources differ. A checker that ignores this finds
// violations that are none.
//
//   strict               every answer means what it says (also what the empty text stands for)
//   failed-erased        a failure had no effect and says nothing. That is what a failure always
//                        is here; the word says that the source means it so, too.
//   failed-cas-observed  a failed comparison is an answer: the value was another. It becomes
//                        `ok`, false.
//   nil-read-unknown     a read that was answered nil says nothing. It becomes unknown.
struct Semantics {
  bool failed_cas_observed = false;
  bool nil_read_unknown = false;

  // Words separated by commas or blanks. Refused are an unknown word, with the nearest known one,
  // and `strict` beside others. failed-erased beside failed-cas-observed speaks of all failures
  // but those of comparisons.
  static Result<Semantics> parse(std::string_view text);

  // Gives an operation that was read word for word the meaning it has in the source.
  void apply(Operation& operation) const;

  friend bool operator==(const Semantics&, const Semantics&) = default;
};

// What a check must be told and a history does not say.
//
//   init=nil|0|""|unlocked|N|"text"|word   the value of every key before the first write
//   total=100   accounts=10   negative=allowed|refused     a bank
//   independent-keys=yes|no                 whether every value of the source is [key, value]
//   excerpt=yes|no                          whether unknown writes may precede the history
//   durable=yes|no                          whether a loss in the final reads is a violation
//
// The others are what a run knows about itself. Times are in nanoseconds.
//
//   quiet-from=N            no fault disturbs the store from this time on
//   catch-up=N  lease-bound=N  cache-bound=N    how late a server, a lease or a cache may then be
//   disturbed=n1+n2         servers that are still disturbed then
//   drift=N                 how much slower a server's clock may be, in thousandths
//   available-ppm=N         the share of a workload's operations that must succeed
struct Params {
  std::optional<Value> initial;  // An unlocked lock is nil.
  std::optional<std::int64_t> total;
  std::optional<std::int64_t> accounts;
  bool negative_allowed = false;
  std::optional<bool> independent_keys;  // Nothing: the history shows it.
  bool excerpt = false;
  bool durable = true;
  std::optional<std::int64_t> quiet_from = {};
  std::optional<std::int64_t> catch_up = {};
  std::optional<std::int64_t> lease_bound = {};
  std::optional<std::int64_t> cache_bound = {};
  std::set<std::string> disturbed = {};
  std::optional<std::int64_t> drift = {};
  std::optional<std::int64_t> available_ppm = {};
  // No word sets this. The loader passes LoadOptions::workload on to the readers of formats.
  const MaelstromWorkload* written_by = nullptr;

  // Words separated by commas or blanks; refused as above.
  static Result<Params> parse(std::string_view text);
  // What parse() turns into these parameters, if it can; empty for the defaults.
  std::string text() const;

  friend bool operator==(const Params&, const Params&) = default;
};

}  // namespace plumbline::checker
