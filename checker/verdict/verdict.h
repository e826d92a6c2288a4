#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::checker {

enum class Verdict : std::uint8_t { kValid, kUnknown, kInvalid };

// The verdict on two things together: invalid if either is, else unknown if either is, else
// valid. Associative, commutative, idempotent, with valid as its neutral element.
constexpr Verdict merge(Verdict a, Verdict b) { return a < b ? b : a; }

std::string_view name_of(Verdict verdict);

// Orders of a witness that agree with real time and break at the same place. Orders that share a
// beginning share its failure, so one entry stands for all that begin with `order`: what could come
// after an operation that was not legal is of no interest.
struct OrderTried {
  std::vector<std::uint64_t> order;  // Operations, by index in the history.
  std::uint64_t fails_at = 0;        // A position in `order`: the first that is not legal there.
  std::string why;                   // "expected 7, got 5".
  std::uint64_t stands_for = 1;      // So many whole orders begin so.

  friend bool operator==(const OrderTried&, const OrderTried&) = default;
};

// An edge of a dependency cycle: operation `from` must come before operation `to`.
struct CycleEdge {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::string kind;  // "ww", "wr", "rw", "session" or "real time".
  std::string why;   // "#1 appended 5 to key x and #2 read it".
  // The steps of the two transactions that make the edge. Edges of time have none.
  std::optional<std::uint64_t> from_step = {};
  std::optional<std::uint64_t> to_step = {};

  friend bool operator==(const CycleEdge&, const CycleEdge&) = default;
};

// A read or write of a transaction, by its position among the arguments.
struct CitedStep {
  std::uint64_t operation = 0;
  std::uint64_t step = 0;
  std::string text;  // "read(x) = [1, 2]". A long value keeps the part that the proof is about.

  friend bool operator==(const CitedStep&, const CitedStep&) = default;
};

// A part of a proof about transactions: why one version of a key is older than another, or the
// cycle of one case.
struct Lemma {
  std::string claim;             // "Why key 1 had 1 before 2", or "If key 1 had 1 before 2".
  std::vector<CycleEdge> edges;  // A path or a cycle.
  std::vector<CitedStep> cited;  // The steps on which it rests.

  friend bool operator==(const Lemma&, const Lemma&) = default;
};

// A valid order of some of the operations on an object that is not linearizable. It agrees with
// real time, and the model accepts each of its answers.
struct ValidOrder {
  struct Step {
    std::uint64_t operation = 0;
    std::string text;

    friend bool operator==(const Step&, const Step&) = default;
  };

  std::uint64_t placed = 0;    // The number of answered operations in the order.
  std::uint64_t answered = 0;  // The number of answered operations on the object.
  bool longest = false;        // It is established that no valid order has more answers.
  bool by_revision = false;    // The store's revisions gave the order, and no other was tried.
  std::uint64_t omitted = 0;   // The number of operations of the order before `steps`.
  std::string start;           // The model's state before `steps`.
  std::vector<Step> steps;     // The end of the order, with the state after each operation.
  std::vector<Step> refused;   // Operations that real time allows next, and why each cannot follow.

  const std::string& last_state() const { return steps.empty() ? start : steps.back().text; }

  friend bool operator==(const ValidOrder&, const ValidOrder&) = default;
};

// What one check says about one property. Operations are named by their index in the history.
struct Report {
  Verdict verdict = Verdict::kValid;
  std::string property;  // "linearizability", "at-most-once", ...
  std::string key;       // Empty when the report is about more than one key.
  std::string topic;     // A word of the glossary: "stale-read", "G1c"; empty if none fits.
  std::string sentence;  // Why; never empty unless the verdict is valid.
  // The same as a proof that a person checks by hand, line by line; empty where the sentence
  // is the whole of it.
  std::vector<std::string> argument;
  // Invalid: few operations that show it, in order of their calls. See `is_proof`.
  std::vector<std::uint64_t> witness;
  // From the first call to the last return of the witness, in nanoseconds.
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::uint64_t steps = 0;
  // All orders of a small witness that agree with real time; empty if it has more than six
  // operations or order is not what was judged.
  std::vector<OrderTried> orders;
  // Consistency models that this excludes, and the strongest that it does not.
  std::vector<std::string> ruled_out;
  std::vector<std::string> still_possible;
  // Unknown: the operations that the search could not place within its budget.
  std::vector<std::uint64_t> undecided;
  // The dependency cycle, if one is the proof. Each edge begins where the one before it ends.
  std::vector<CycleEdge> cycle;
  // The steps of transactions on which the sentence or the cycle rests.
  std::vector<CitedStep> cited;
  // What the cycle relies on. A proof by cases has no `cycle`, and its first lemma is the case that
  // gives the anomaly its name.
  std::vector<Lemma> lemmas;
  // For a violation of linearizability: how far a valid order gets.
  std::optional<ValidOrder> valid_order;
  // Further findings of this topic, which have no report of their own.
  std::uint64_t more = 0;
  // The checker has refused the witness by itself (checker/proofs.h). Otherwise the witness only
  // shows where the violation is, and no report may call it a proof.
  bool is_proof = false;

  friend bool operator==(const Report&, const Report&) = default;
};

// A report whose verdict is unknown.
Report undecided(std::string_view property, std::string sentence);

// The worst verdict of the reports; valid if there are none.
Verdict worst_of(std::span<const Report> reports);

// The leading finding, which the sentence, the identity, the diagram and the witness all show. It
// is a loss, or otherwise the first of the worst reports: each check puts its clearest finding
// first. If that one has no proof, the next of its property with a proof takes its place. nullptr
// if all are valid.
const Report* main_finding(std::span<const Report> reports);
// "12 G-single, 3 G2-item"; empty if no violation has a topic.
std::string count_anomalies(std::span<const Report> reports);

// All that was found out about one history.
struct CheckResult {
  Verdict verdict = Verdict::kValid;  // Of all reports together.
  std::string model;
  std::uint64_t operations = 0;
  std::uint64_t keys = 0;
  std::vector<Report> reports;
  // What breaks no rule, but may be a mistake, and how often it occurred.
  std::map<std::string, std::uint64_t> cautions = {};
  // The words after `plumbline check FILE` that repeat this check.
  std::vector<std::string> options = {};

  void add(Report report);
  void add(std::vector<Report> more);
  // See main_finding().
  const Report* finding() const;

  friend bool operator==(const CheckResult&, const CheckResult&) = default;
};

}  // namespace plumbline::checker
