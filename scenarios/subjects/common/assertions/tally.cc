#include "scenarios/subjects/common/assertions/tally.h"

#include <algorithm>
#include <variant>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/fiber/fiber.h"
#include "reports/text.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/identity.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/world.h"

namespace plumbline::assertions {
namespace {

// The last number of each is the hash of the whole line.
constexpr trace::Kind kHolds{"assertion.holds", "{a:name} meets the assertion \"{b:name}\""};
constexpr trace::Kind kMisses{"assertion.false", "{a:name} does not meet \"{b:name}\" this time"};
constexpr trace::Kind kFails{"assertion.fails", "{a:name} fails the assertion \"{b:name}\""};
constexpr trace::Kind kEvent{"record.event", "{a:name} reports {b:name}"};

constexpr std::size_t kAssertionsMax = 10'000;
constexpr std::size_t kFurtherFailedMax = 100;
constexpr std::size_t kReasonsMax = 100;  // of one test command in one run
constexpr std::size_t kDoubtsMax = 5;
constexpr std::size_t kShownLettersMax = 200;

const char* kind_of(const Assertion& assertion) {
  using enum Assertion::Type;
  if (assertion.type == kSometimes) return "sometimes";
  if (assertion.type == kAlways) return assertion.must_hit ? "always" : "always-or-unreachable";
  return assertion.must_hit ? "reachable" : "unreachable";
}

bool does_hold(const Assertion& assertion) {
  return !assertion.fails() &&
         (assertion.condition || assertion.type == Assertion::Type::kReachability);
}

std::string sentence_of(const std::string& host, const Assertion& assertion, TrueTime at) {
  const bool is_false = assertion.type == Assertion::Type::kAlways;
  return reports::plain('"' + assertion.id +
                        (is_false ? "\" is false on " : "\" must be unreachable, but ") + host +
                        (is_false ? "" : " reached it") + " at " + scenarios::seconds_text(at) +
                        (assertion.location.empty() ? "" : " (" + assertion.location + ")") +
                        (assertion.details.empty() ? "" : "; details: " + assertion.details));
}

std::string name_of_event(const Record& record) {
  if (const auto* const event = std::get_if<OtherEvent>(&record)) return event->name;
  if (std::holds_alternative<SetupComplete>(record)) return "that its setup is complete";
  return std::holds_alternative<StopFaults>(record) ? "that faults must stop"
                                                    : "a malformed record";
}

// A masked line might have another meaning, so the record is parsed first.
Record masked_record(Record record) {
  if (auto* const assertion = std::get_if<Assertion>(&record)) {
    for (std::string* const text : {&assertion->id, &assertion->location, &assertion->details})
      *text = inputs::masked(*text);
  }
  if (auto* const event = std::get_if<OtherEvent>(&record))
    event->name = inputs::masked(event->name);
  return record;
}

}  // namespace

Record Tally::take(NodeId host, std::string_view line) {
  Record record = masked_record(parse_record(line));
  const std::uint64_t hash = hash_bytes(inputs::masked(line));
  const std::string name = simulation_->name(host);
  if (const auto* const assertion = std::get_if<Assertion>(&record)) {
    if (count(name, *assertion, hash))
      marks::may_stall(Yield::never(), assertion->id);  // a fault may wait for it
    return record;
  }
  sim::TraceRecorder& trace = simulation_->trace();
  simulation_->tell(kEvent, trace.name(name), trace.name(name_of_event(record)), hash);
  note_other_record(name, record, line);
  return record;
}

void Tally::take(const std::string& host, std::string_view line, TrueTime at) {
  const Record record = masked_record(parse_record(line));
  if (const auto* const assertion = std::get_if<Assertion>(&record)) add(host, *assertion, at, 0);
  note_other_record(host, record, line);
}

void Tally::note_other_record(const std::string& host, const Record& record,
                              std::string_view line) {
  if (name_of_event(record) == "antithesis_sdk") expect_catalog(host, "uses an SDK");
  if (const auto* const malformed = std::get_if<Malformed>(&record)) {
    note_doubt(host + " wrote a malformed record: " + malformed->problem + "; the line is: " +
                   reports::plain(reports::shortened(inputs::masked(line), kShownLettersMax)),
               may_be_failure(line));
  }
}

void Tally::expect_catalog(const std::string& host, const std::string& sign) {
  signs_of_assertions_[host] = sign;
}

bool Tally::add(const std::string& host, const Assertion& assertion, TrueTime at,
                std::uint64_t event) {
  if (!assertion.is_hit) hosts_with_catalog_.insert(host);
  const std::pair<std::string, std::string> key(assertion.id, kind_of(assertion));
  if (!places_.contains(key)) {
    if (places_.size() >= kAssertionsMax + (assertion.fails() ? kFurtherFailedMax : 0)) {
      note_doubt(R"(the run has more than 10,000 assertions; move the values from their )"
                 R"("id" to their "details")",
                 assertion.fails());
      return false;
    }
    places_[key] = results_.size();
    results_.push_back({key.first, key.second, assertion.must_hit, assertion.location});
  }
  if (!assertion.is_hit) return false;  // each start of a program repeats its whole catalog
  scenarios::AssertionResult& result = results_[places_.at(key)];
  result.was_reached = true;
  result.has_held = result.has_held || does_hold(assertion);
  if (assertion.fails()) note_failure(host, assertion, places_.at(key), at, event);
  return true;
}

bool Tally::count(const std::string& host, const Assertion& assertion, std::uint64_t hash) {
  if (!add(host, assertion, simulation_->now(), simulation_->events())) return false;
  const bool holds = does_hold(assertion);
  sim::TraceRecorder& trace = simulation_->trace();
  const trace::Kind& unless_it_holds = assertion.fails() ? kFails : kMisses;
  simulation_->tell(holds ? kHolds : unless_it_holds, trace.name(host), trace.name(assertion.id),
                    hash);
  return holds;
}

void Tally::note_failure(const std::string& host, const Assertion& assertion, std::size_t place,
                         TrueTime at, std::uint64_t event) {
  std::set<std::string>& known = reasons_[place];
  const bool has_room = known.size() < kReasonsMax || known.contains(assertion.reason);
  const std::string reason = has_room ? assertion.reason : "further-reasons";
  if (!known.insert(reason).second) return;
  const scenarios::Violation failure{.property = scenarios::kAssertionProperty,
                                     .sentence = sentence_of(host, assertion, at),
                                     .at = at,
                                     .event = event,
                                     .cause = scenarios::with_detail(assertion.id, reason)};
  if (results_[place].failure)
    return results_.push_back({.id = assertion.id, .kind = "", .failure = failure});
  results_[place].failure = failure;
}

void Tally::note_doubt(const std::string& text, bool may_hide_failure) {
  if (may_hide_failure && hidden_failure_.empty()) hidden_failure_ = text;
  if (doubts_.size() < kDoubtsMax && std::ranges::count(doubts_, text) == 0)
    doubts_.push_back(text);
}

void Tally::add_doubts(scenarios::RunResult& result) const {
  result.cautions.insert(result.cautions.end(), doubts_.begin(), doubts_.end());
  for (const auto& [host, sign] : signs_of_assertions_) {
    if (hosts_with_catalog_.contains(host)) continue;
    result.cautions.push_back(host + " " + sign +
                              ", but has declared no assertion, so one that is never reached is "
                              R"(not reported; declare each by a record with "hit": false)");
  }
  if (hidden_failure_.empty() || result.verdict != scenarios::RunVerdict::kPass) return;
  result.verdict = scenarios::RunVerdict::kIndeterminate;
  result.property = "malformed-record";
  result.sentence = hidden_failure_;
}

std::string Tally::lines() const {
  std::string text;
  for (const std::string& doubt : doubts_) text += "\nnote: " + doubt;
  return text;
}

}  // namespace plumbline::assertions
