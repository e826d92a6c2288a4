#include "checker/lost_write.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/text.h"
#include "checker/history/utf8.h"
#include "checker/key_accesses.h"
#include "checker/linear/patterns.h"
#include "checker/mvcc/response.h"
#include "checker/verdict/loss.h"

namespace plumbline::checker {
namespace {

using KeyRead = KeyAccesses::Read;
using KeyWrite = KeyAccesses::Write;

constexpr std::int64_t kBeforeAll = -1;

// For each change that has one: a later change that has used its revision, or a lower one, again.
using Reuses = std::map<const Request*, const Request*>;

bool may_keep_revision(Function function) {
  using enum Function;
  return function == kLeaseGrant || function == kLeaseKeepAlive || function == kLeaseRevoke ||
         function == kCompact;
}

Reuses find_reuses(std::span<const Request> requests) {
  Reuses reuses;
  std::multimap<std::int64_t, const Request*> standing;  // By revision.
  for (const Request& request : requests) {
    const Operation& op = *request.operation;
    if (op.outcome != Outcome::kOk || !op.revision) continue;
    const bool wrote = op.function == Function::kKv
                           ? mvcc::wrote(mvcc::parse_response(op.results[0]))
                           : effect_of(op) == Effect::kSome && !may_keep_revision(op.function);
    // The revisions of transactions only order the versions of each key.
    if (!wrote || op.function == Function::kTxn) continue;
    auto at = standing.lower_bound(*op.revision);
    const bool is_reused =
        standing.contains(*op.revision) && at->second->returned_at < request.invoked_at;
    while (is_reused && at != standing.end()) {
      const bool is_earlier = at->second->returned_at < request.invoked_at;
      if (is_earlier) reuses[at->second] = &request;
      at = is_earlier ? standing.erase(at) : std::next(at);
    }
    standing.emplace(*op.revision, &request);
  }
  return reuses;
}

// The writes that give a key one value, or that remove it.
class ValueSources {
 public:
  // REQUIRES: requests are added in the order of their calls.
  void add(const Request& request) {
    if (request.outcome != Outcome::kOk) {
      unknown_from_ = std::min(unknown_from_, request.invoked_at);
      return;
    }
    const std::int64_t latest = std::max(last_return(kNever), request.returned_at);
    last_returns_[request.invoked_at] = latest;
  }
  // Both look at the writes that were called by `time`.
  bool has_unknown(std::int64_t time) const { return unknown_from_ <= time; }
  std::int64_t last_return(std::int64_t time) const {
    const auto after = last_returns_.upper_bound(time);
    return after == last_returns_.begin() ? kBeforeAll : std::prev(after)->second;
  }

 private:
  std::map<std::int64_t, std::int64_t> last_returns_;
  std::int64_t unknown_from_ = kNever;
};

struct MissedWrite {
  const Value* key = nullptr;
  const KeyWrite* write = nullptr;
  const KeyRead* read = nullptr;  // The first that misses it.
  const Request* reuser = nullptr;
  bool reappears = false;
  bool is_absent = false;
  bool stays_missing = false;
  bool is_skipped = false;  // A read lacks it, and shows an append that was called after it.
};

class MissFinder {
 public:
  MissFinder(const KeyAccesses& key, const Value& initial, const Reuses& reuses)
      : key_(key), initial_(initial), reuses_(reuses) {
    for (const KeyWrite& write : key.writes) {
      const Request& request = *write.request;
      if (write.appends) {
        appended_.emplace(write.value, request.invoked_at);
      } else {
        sources_[first_token(write.value)].add(request);
        if (request.outcome == Outcome::kOk) last_replaced_ = request.invoked_at;
      }
      if (request.outcome != Outcome::kOk || first_token(write.value).is_nil()) continue;
      acknowledged_.emplace(request.returned_at, &write);
    }
    for (const KeyRead& read : key.reads) {
      if (!is_empty(read)) first_present_ = std::min(first_present_, read.request->returned_at);
      for (const Value& token : tokens_of(read.value)) {
        std::int64_t& last = last_shown_[token];
        last = std::max(last, read.request->returned_at);
      }
    }
  }

  void add_misses(const Value& name, std::vector<MissedWrite>& misses) const {
    std::map<const KeyWrite*, std::vector<const KeyRead*>> reads_by_write;
    for (const KeyRead& read : key_.reads) {
      if (const KeyWrite* write = last_missed_by(read)) reads_by_write[write].push_back(&read);
    }
    for (const auto& [write, reads] : reads_by_write) {
      const KeyRead* first = reads.front();
      misses.push_back(
          {.key = &name,
           .write = write,
           .read = first,
           .reuser = reuser_of(*write),
           .is_absent = has_vanished(*write, *first),
           .stays_missing = first->request->returned_at < reads.back()->request->invoked_at &&
                            last_replaced_ <= write->request->returned_at,
           .is_skipped = skips(*reads.back(), *write)});
    }
  }

  // Raises the time at which a read has last shown some write of each request.
  void add_sightings(std::map<const Request*, std::int64_t>& last_seen) const {
    for (const auto& [time, write] : acknowledged_) {
      const auto shown = last_shown_.find(token_of(*write));
      if (shown == last_shown_.end()) continue;
      last_seen[write->request] = std::max(last_seen[write->request], shown->second);
    }
  }

 private:
  static Value first_token(const Value& value) {
    if (!value.is_list()) return value;
    return value.list().empty() ? Value() : value.list().front();
  }
  static Value token_of(const KeyWrite& write) {
    return write.appends ? write.value : first_token(write.value);
  }
  bool is_empty(const KeyRead& read) const {
    return first_token(read.value).is_nil() || read.value == initial_;
  }
  // A replica that lags from the start finds nothing either, until it shows a later write.
  // Revisions would reveal that.
  bool has_vanished(const KeyWrite& write, const KeyRead& read) const {
    return is_empty(read) && (first_present_ < read.request->invoked_at ||
                              last_replaced_ <= write.request->returned_at ||
                              read.request->operation->revision.has_value());
  }
  bool skips(const KeyRead& read, const KeyWrite& write) const {
    return std::ranges::any_of(tokens_of(read.value), [&](const Value& token) {
      const auto found = appended_.find(token);
      return found != appended_.end() && !sources_.contains(token) &&
             found->second > write.request->returned_at;
    });
  }
  const Request* reuser_of(const KeyWrite& write) const {
    const auto found = reuses_.find(write.request);
    return found == reuses_.end() ? nullptr : found->second;
  }

  // Up to when the value that a read shows can have been put in place.
  struct Origin {
    std::int64_t by = kBeforeAll;
    bool or_any_time = false;  // By a write of unknown outcome.
  };

  // Nothing for a value that no operation had written.
  std::optional<Origin> origin_of(const KeyRead& read) const {
    const Value first = first_token(read.value);
    const bool began_empty =
        first.is_nil() || first == first_token(initial_) || appended_.contains(first);
    Origin origin;
    for (const Value& value : {first, began_empty ? Value() : first}) {
      const auto found = sources_.find(value);
      if (found == sources_.end()) continue;
      origin.by = std::max(origin.by, found->second.last_return(read.request->returned_at));
      origin.or_any_time |= found->second.has_unknown(read.request->returned_at);
    }
    if (!began_empty && origin.by == kBeforeAll && !origin.or_any_time) return std::nullopt;
    return origin;
  }

  // The read saw the store before the write's revision, and the store went on from there.
  bool was_rolled_back(const KeyWrite& write, const KeyRead& read) const {
    const OptionalInt& seen = read.request->operation->revision;
    return reuser_of(write) != nullptr && seen && *seen < *write.request->operation->revision;
  }

  const KeyWrite* last_missed_by(const KeyRead& read) const {
    const std::optional<Origin> origin = read.may_be_old ? std::nullopt : origin_of(read);
    if (!origin) return nullptr;
    const std::span<const Value> tokens = tokens_of(read.value);
    std::vector<Value> shown(tokens.begin(), tokens.end());
    std::sort(shown.begin(), shown.end());
    auto at = std::make_reverse_iterator(acknowledged_.lower_bound(read.request->invoked_at));
    for (; at != acknowledged_.rend() && at->first > origin->by; ++at) {
      const KeyWrite& write = *at->second;
      if (write.request->invoked_at <= origin->by) continue;
      if (std::binary_search(shown.begin(), shown.end(), token_of(write))) continue;
      return !origin->or_any_time || was_rolled_back(write, read) ? &write : nullptr;
    }
    return nullptr;
  }

  const KeyAccesses& key_;
  const Value& initial_;
  const Reuses& reuses_;
  std::map<Value, ValueSources> sources_;                      // By first token; nil for removals.
  std::map<Value, std::int64_t> appended_;                     // With the time of the first call.
  std::multimap<std::int64_t, const KeyWrite*> acknowledged_;  // By the time of the return.
  std::map<Value, std::int64_t> last_shown_;
  std::int64_t first_present_ = kNever;
  std::int64_t last_replaced_ = kBeforeAll;
};

// In the model key-value, an append extends a string. This makes each string that was read the list
// of the written strings in it, with one that begins it first. False if that takes too long, or if
// a string has several beginnings.
bool split_strings(KeyAccesses& key) {
  constexpr std::size_t kSearchesMax = 1'000'000;
  const bool appends = std::ranges::any_of(key.writes, &KeyWrite::appends);
  if (appends && key.reads.size() * key.writes.size() > kSearchesMax) return false;
  for (KeyWrite& write : key.writes) {
    if (write.value == Value("")) write.value = Value();
    if (!write.value.is_nil() && !write.value.is_string() && appends) return false;
  }
  for (KeyRead& read : key.reads) {
    if (read.value == Value("")) read.value = Value();
    if (!appends || !read.value.is_string()) continue;
    Value::List parts = {read.value};
    std::set<Value> beginnings;
    for (const KeyWrite& write : key.writes) {
      if (write.value.is_nil()) continue;
      const std::size_t at = read.value.text().find(write.value.text());
      if (at == 0) beginnings.insert(write.value);
      if (at != 0 && at != std::string_view::npos) parts.push_back(write.value);
    }
    if (beginnings.size() > 1) return false;
    if (!beginnings.empty()) parts.front() = *beginnings.begin();
    read.value = Value(std::move(parts));
  }
  return true;
}

Report report_of_miss(const MissedWrite& miss) {
  const Request& write = *miss.write->request;
  const Request& read = *miss.read->request;
  const TimeText time{write.returned_at, read.invoked_at};
  Report report;
  report.topic = kLostWrite;
  report.key = unquoted_text(*miss.key);
  report.sentence = client_text(*write.operation) + " returned at " +
                    time(write.returned_at, *write.operation) + "; " +
                    client_text(*read.operation) + ", called at " +
                    time(read.invoked_at, *read.operation) + ", found " +
                    (miss.read->value.is_nil() ? "nothing" : to_text(miss.read->value)) +
                    (report.key.empty() ? "" : " in key " + report.key) +
                    ", and no later read shows " + to_text(miss.write->value);
  report.from = write.invoked_at;
  report.to = read.returned_at;
  std::set<std::uint64_t> witness = {write.index, read.index};
  if (miss.reuser != nullptr) {
    const Operation& reuser = *miss.reuser->operation;
    report.sentence += "; the write had revision " + std::to_string(*write.operation->revision) +
                       ", and the later " + client_text(reuser) + " got revision " +
                       std::to_string(*reuser.revision);
    report.to = std::max(report.to, reuser.returned_at);
    witness.insert(miss.reuser->index);
  }
  report.witness.assign(witness.begin(), witness.end());
  return report;
}

// The checks name an anomaly by its witness alone, which does not show that the write came back.
// Where some write did, stale reads explain each key that has no proven loss.
void correct_topics(CheckResult& result, std::set<std::string> only_stale,
                    const std::vector<MissedWrite>& losses) {
  for (const MissedWrite& loss : losses) only_stale.erase(unquoted_text(*loss.key));
  for (Report& report : result.reports) {
    const bool claims_loss = report.topic == kLostWrite || report.topic == "lost-append";
    if (claims_loss && only_stale.contains(report.key)) report.topic = "stale-read";
  }
}

// The read saw an old revision, but the store has answered with a newer one since.
bool has_lagged(const MissedWrite& miss, std::span<const Request> requests) {
  const OptionalInt& written = miss.write->request->operation->revision;
  const OptionalInt& seen = miss.read->request->operation->revision;
  if (!written || !seen || *seen >= *written) return false;
  return std::any_of(requests.rbegin(), requests.rend(), [&](const Request& other) {
    const OptionalInt& revision = other.operation->revision;
    return revision && *revision >= *written && other.returned_at >= miss.read->request->invoked_at;
  });
}

std::optional<Report> loss_in_keys(CheckResult& result, const History& history,
                                   const Subject& subject, const CheckOptions& options) {
  std::vector<Request> requests = requests_of(history);
  std::erase_if(requests, [&](const Request& request) {
    return subject.has_caches && mvcc::is_cached(*request.operation, options.caches);
  });
  std::map<Value, KeyAccesses> keys = accesses_by_key(requests);
  const Reuses reuses = find_reuses(requests);
  const Value initial = options.params.initial.value_or(Value());
  std::vector<MissedWrite> misses;
  std::map<const Request*, std::int64_t> last_seen;
  for (auto& [name, key] : keys) {
    if (subject.model == "key-value" && !split_strings(key)) continue;
    const MissFinder finder(key, initial, reuses);
    finder.add_misses(name, misses);
    finder.add_sightings(last_seen);
  }
  std::set<std::string> keys_with_misses;
  for (MissedWrite& miss : misses) {
    keys_with_misses.insert(unquoted_text(*miss.key));
    miss.reappears = last_seen[miss.write->request] >= miss.read->request->invoked_at;
  }
  const bool has_stale_reads = std::ranges::any_of(misses, &MissedWrite::reappears);
  std::erase_if(misses, [&](const MissedWrite& miss) {
    if (miss.reappears) return true;
    if (miss.reuser != nullptr || miss.is_skipped) return false;
    return has_stale_reads || !(miss.stays_missing || miss.is_absent) || has_lagged(miss, requests);
  });
  if (has_stale_reads) correct_topics(result, std::move(keys_with_misses), misses);
  if (misses.empty()) return std::nullopt;
  return report_of_miss(*std::ranges::min_element(
      misses, {}, [](const MissedWrite& miss) { return miss.read->request->returned_at; }));
}

// The search for an order of a set or a queue does not name what is wrong, but the workload does.
std::optional<Report> loss_in_container(const History& history, std::string_view workload) {
  for (const Report& report : guarantee_named(workload)->run(history, {})) {
    if (report.topic == "lost-element") return report;
  }
  return std::nullopt;
}

// The last read of a counter that only grows is below the sum of the acknowledged additions.
std::optional<Report> loss_in_counter(const History& history, const Value& initial) {
  const std::vector<Request> requests = requests_of(history);
  std::map<std::string_view, const Request*> last_reads;
  for (const Request& request : requests) {
    const Operation& op = *request.operation;
    if (op.function == Function::kRead) {
      if (op.outcome == Outcome::kOk && op.results[0].is_int()) last_reads[op.key] = &request;
    } else if (op.function != Function::kAdd || !op.arguments[0].is_int() ||
               op.arguments[0].number() < 0) {
      return std::nullopt;
    }
  }
  std::map<std::string_view, std::int64_t> sums;
  for (const Request& add : requests) {
    const Operation& op = *add.operation;
    if (op.function != Function::kAdd || op.outcome != Outcome::kOk) continue;
    const Request* read = last_reads[op.key];
    if (read == nullptr || add.returned_at >= read->invoked_at) continue;
    std::int64_t& sum = sums.emplace(op.key, initial.is_int() ? initial.number() : 0).first->second;
    if (__builtin_add_overflow(sum, op.arguments[0].number(), &sum)) return std::nullopt;
    const Value& seen = read->operation->results[0];
    if (sum <= seen.number()) continue;
    return Report{.key = op.key.str(),
                  .topic = "out-of-bounds",
                  .sentence = "the acknowledged additions up to " + client_text(op) + " give " +
                              std::to_string(sum) + ", but the last " +
                              client_text(*read->operation) + " found " + to_text(seen),
                  .witness = {add.index, read->index},
                  .from = add.invoked_at,
                  .to = read->returned_at};
  }
  return std::nullopt;
}

bool reads_are_current(const Subject& subject) {
  return subject.level == kLinearizable || subject.level == "strict-serializable" ||
         subject.level == "strong-snapshot-isolation" || subject.level == "counter";
}

}  // namespace

void name_lost_write(CheckResult& result, const History& history, const Subject& subject,
                     const CheckOptions& options) {
  if (result.verdict != Verdict::kInvalid || !reads_are_current(subject)) return;
  // A user's model may give reads and writes any meaning.
  if (subject.linear != nullptr && subject.linear != model_named(subject.model)) return;
  std::optional<Report> loss;
  if (subject.model == "counter" || subject.level == "counter") {
    loss = loss_in_counter(history, options.params.initial.value_or(Value()));
  } else if (subject.model == "set" || subject.model.ends_with("queue")) {
    loss = loss_in_container(history, subject.model == "set" ? "set" : "queue");
  } else {
    loss = loss_in_keys(result, history, subject, options);
  }
  if (!loss) return;
  loss->verdict = Verdict::kInvalid;
  loss->property = kLostWrite;
  loss->sentence = with_controls_escaped(std::string(kLossHeadline) + ": " + loss->sentence);
  // The loss answers the question whether the data is wrong.
  std::erase_if(result.reports, [](const Report& report) {
    return report.property == "mvcc-who-lies" && report.topic != "data-wrong";
  });
  result.reports.insert(result.reports.begin(), std::move(*loss));
}

}  // namespace plumbline::checker
