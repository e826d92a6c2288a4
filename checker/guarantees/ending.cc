#include "checker/guarantees/ending.h"

#include <algorithm>
#include <set>
#include <string>

#include "checker/history/text.h"
#include "checker/verdict/loss.h"

namespace plumbline::checker {
namespace {

// They point into one history, so their order is that of their calls.
using OperationSet = std::set<const Operation*>;

OperationSet writes_missed_by(const FinalKey::Copy& copy, const FinalKey& key) {
  if (key.shape == FinalKey::Shape::kSum) return {};
  std::set<Value> shown;
  std::int64_t replaced_until = -1;
  if (key.shape == FinalKey::Shape::kElements) {
    shown.insert(copy.content.list().begin(), copy.content.list().end());
  } else {
    // An unanswered write may have been the last one.
    for (const FinalKey::Write& write : key.writes) {
      if (write.value != copy.content) continue;
      replaced_until =
          std::max(replaced_until, write.is_acknowledged ? write.operation->returned_at : kNever);
    }
  }
  OperationSet missed;
  for (const FinalKey::Write& write : key.writes) {
    const bool is_due = write.is_acknowledged && write.operation->invoked_at > replaced_until;
    if (is_due && !shown.contains(write.value)) missed.insert(write.operation);
  }
  return missed;
}

struct SumBounds {
  std::int64_t least = 0;
  std::int64_t most = 0;
};

std::optional<SumBounds> bounds_of_sum(const FinalKey& key) {
  if (!key.initial) return std::nullopt;
  SumBounds sum{*key.initial, *key.initial};
  for (const FinalKey::Write& write : key.writes) {
    if (!write.value.is_int()) return std::nullopt;
    const std::int64_t amount = write.value.number();
    const std::int64_t otherwise = write.is_acknowledged ? amount : 0;
    if (__builtin_add_overflow(sum.least, std::min(amount, otherwise), &sum.least) ||
        __builtin_add_overflow(sum.most, std::max(amount, otherwise), &sum.most))
      return std::nullopt;
  }
  return sum;
}

class EndingJudge {
 public:
  EndingJudge(const History& history, std::string_view model, const Value& initial)
      : history_(history), model_(model), keys_(final_keys(history, model, initial)) {}

  Ending judge() && {
    ending_.was_read = !keys_.empty();
    // The first server drains a queue for all.
    ending_.was_compared =
        ending_.was_read && model_ != "queue" &&
        std::ranges::all_of(keys_, [](const auto& key) { return key.second.copies.size() > 1; });
    for (const auto& [name, key] : keys_) sort_writes(key);
    if (!lost_.empty()) report_loss();
    for (const auto& [name, key] : keys_) {
      if (!ending_.difference) compare_copies(name, key);
    }
    // Sums that differ may together have all writes.
    for (const auto& [name, key] : keys_) {
      if (!ending_.difference && !ending_.loss) judge_sum(name, key);
    }
    return std::move(ending_);
  }

 private:
  void sort_writes(const FinalKey& key) {
    for (const FinalKey::Write& write : key.writes) {
      if (write.is_acknowledged) acknowledged_.insert(write.operation);
    }
    std::map<const Operation*, std::vector<std::string_view>> servers_without;
    for (const auto& [server, copy] : key.copies) {
      for (const Operation* write : writes_missed_by(copy, key))
        servers_without[write].push_back(server);
    }
    if (servers_without.size() <= key.perhaps_taken) {
      for (const auto& missed : servers_without)
        ending_.unaccounted.push_back(index_of(missed.first));
      return;
    }
    perhaps_taken_ += key.perhaps_taken;
    for (const auto& [write, servers] : servers_without) {
      if (servers.size() == key.copies.size()) {
        lost_.emplace(write, &key);
        continue;
      }
      for (const std::string_view server : servers) lacked_by_[server].insert(write);
    }
  }

  std::uint64_t index_of(const Operation* op) const {
    return static_cast<std::uint64_t>(op - history_.operations.data());
  }

  Report violation(std::string_view property, const char* topic, std::string sentence,
                   const OperationSet& witness) const {
    Report report{.verdict = Verdict::kInvalid,
                  .property = std::string(property),
                  .topic = topic,
                  .sentence = std::move(sentence),
                  .from = (*witness.begin())->invoked_at};
    for (const Operation* op : witness) {
      report.witness.push_back(index_of(op));
      report.to = std::max(report.to, op->returned_at);
    }
    return report;
  }

  // "201 of 434 acknowledged adds"
  std::string share_text(std::size_t part) const {
    const Operation& one = **acknowledged_.begin();
    std::string noun(one.function == Function::kCas ? "write" : one.name());
    if (one.function == Function::kTxn) noun = "transaction";
    return std::to_string(part) + " of " + count_text(acknowledged_.size(), "acknowledged " + noun);
  }

  void report_loss() {
    std::set<std::string_view> servers;
    std::set<std::int64_t> times;
    for (const auto& [write, key] : lost_) {
      ending_.lost.push_back(index_of(write));
      servers.insert(write->server());
      times.insert(write->returned_at);
    }
    servers.erase("");
    const std::size_t count = lost_.size() - perhaps_taken_;
    std::string sentence = (perhaps_taken_ > 0 ? "at least " : "") + share_text(count) +
                           (count == 1 ? " was lost," : " were lost, all");
    if (servers.size() > 2) servers.clear();  // they point to no cause
    for (const std::string_view server : servers)
      sentence.append(server == *servers.begin() ? " at " : " or ").append(server);
    const TimeText time{};
    sentence += times.size() == 1 ? " at " : " between " + time(*times.begin()) + " and ";
    const auto& [first, key] = *lost_.begin();
    OperationSet witness = {first};
    for (const auto& [server, copy] : key->copies) witness.insert(copy.read);
    // The checks of these two models call a loss so themselves.
    const bool is_own = model_ == "set" || model_ == "queue";
    sentence += time(*times.rbegin()) + (lost_.size() == 1 ? ": " : ", first ") + call_text(*first);
    ending_.loss = violation(is_own ? model_ : kLostWrite, is_own ? "lost-element" : "lost-write",
                             sentence, witness);
    ending_.loss->more = count - 1;
    ending_.loss->argument = {"The first is " + client_text(*first) + ".",
                              "No server shows it in its final read."};
  }

  void judge_sum(const Value& name, const FinalKey& key) {
    const std::optional<SumBounds> sum = bounds_of_sum(key);
    if (!sum) return;
    // A counter that is too high has lost nothing. An account that is too high may have.
    const bool is_bank = model_ == "bank";
    const FinalKey::Copy& copy = key.copies.begin()->second;
    if (!copy.content.is_int()) return;
    const std::int64_t shown = copy.content.number();
    if (shown >= sum->least && (shown <= sum->most || !is_bank)) return;
    const std::string what =
        is_bank ? "transfers were lost or repeated: account " : "adds were lost: key ";
    const std::string bound = shown < sum->least ? "least " + std::to_string(sum->least)
                                                 : "most " + std::to_string(sum->most);
    ending_.loss = violation(kLostWrite, "out-of-bounds",
                             "acknowledged " + what + unquoted_text(name) + " ends with " +
                                 to_text(copy.content) + ", but must have at " + bound,
                             {copy.read});
  }

  // Whether the server has no write that was called after one that it lacks had returned.
  bool has_only_stopped(const OperationSet& lacked) const {
    std::int64_t stop = kNever;
    for (const Operation* write : lacked) stop = std::min(stop, write->returned_at);
    return std::ranges::all_of(acknowledged_, [&](const Operation* write) {
      return write->invoked_at <= stop || lacked.contains(write) || lost_.contains(write);
    });
  }

  void compare_copies(const Value& name, const FinalKey& key) {
    const auto& one = *key.copies.begin();
    const auto other = std::ranges::find_if(
        key.copies, [&](const auto& copy) { return copy.second.content != one.second.content; });
    if (other == key.copies.end()) return;
    const Contrast contrast{&one.second.content, &other->second.content};
    const std::string example =
        std::string(one.first) + " has " + contrast.text(one.second.content) +
        (model_ == "bank" ? " in account " : " in key ") + unquoted_text(name) + ", and " +
        std::string(other->first) + " has " + contrast.text(other->second.content);
    bool is_stale = !lacked_by_.empty() && lacked_by_.size() < key.copies.size();
    std::string lacks;
    for (const auto& [server, lacked] : lacked_by_) {
      is_stale = is_stale && has_only_stopped(lacked);
      lacks += (lacks.empty() ? "" : "; ") + std::string(server) + " lacks " +
               share_text(lacked.size()) + ", from " + TimeText{}((*lacked.begin())->returned_at) +
               (lacked.size() == 1 ? " on: " : " on, first ") + call_text(**lacked.begin());
    }
    const std::string head = is_stale ? "a node stays stale: " : "the nodes have diverged: ";
    ending_.difference =
        violation(is_stale ? kStale : kDiverged, is_stale ? "left-behind" : "divergence",
                  head + (lacks.empty() ? example : lacks), {one.second.read, other->second.read});
    if (!lacks.empty()) ending_.difference->argument = {"In the end, " + example + "."};
  }

  const History& history_;
  const std::string_view model_;
  const std::map<Value, FinalKey> keys_;
  OperationSet acknowledged_;
  std::map<const Operation*, const FinalKey*> lost_;
  std::map<std::string_view, OperationSet> lacked_by_;  // writes that another server has
  std::size_t perhaps_taken_ = 0;
  Ending ending_;
};

}  // namespace

bool is_about_ending(const Report& report, const History& history) {
  if (report.property == kStale || report.property == kDiverged) return true;
  return find_loss({&report, 1}) != nullptr && !report.witness.empty() &&
         is_final_read(history.operations[report.witness.back()]);
}

Ending judge_ending(const History& history, std::string_view model, const Value& initial) {
  return EndingJudge(history, model, initial).judge();
}

}  // namespace plumbline::checker
