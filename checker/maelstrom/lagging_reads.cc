#include "checker/maelstrom/lagging_reads.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/notes.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

constexpr std::size_t kSumIntervalsMax = 1'000;

bool may_add(const Operation& op) {
  return op.function == Function::kAdd && op.outcome != Outcome::kFail;
}

// Visits the early reads in the order of their answers, each after the adds that have begun by
// then. `judge` returns a sentence if a read is wrong.
std::optional<Objection> judge_early_reads(const History& history, const auto& add,
                                           const auto& judge) {
  const std::vector<Operation>& all = history.operations;
  std::multimap<std::int64_t, std::size_t> reads;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].function == Function::kRead && all[i].outcome == Outcome::kOk &&
        !is_final_read(all[i]))
      reads.emplace(all[i].returned_at, i);
  }
  auto next = all.begin();
  for (const auto& [time, i] : reads) {
    for (; next != all.end() && next->invoked_at <= time; ++next) {
      if (may_add(*next)) add(next->arguments[0]);
    }
    if (const std::string sentence = judge(all[i]); !sentence.empty())
      return Objection{sentence, {i}};
  }
  return std::nullopt;
}

std::string reader_text(const Operation& read) {
  return read.server().empty() ? client_text(read) : read.server().str();
}

std::string sighting_text(const Operation& read, const Value& value) {
  return reader_text(read) + " returned " + to_text(value) + " at " +
         TimeText{}(read.returned_at, read);
}

// Empty if `allowed` has all elements of the read.
std::string first_element_outside(const Value::List& allowed, const Operation& read,
                                  const char* what) {
  const Value::List& shown = read.results[0].list();
  Value::List others;
  std::set_difference(shown.begin(), shown.end(), allowed.begin(), allowed.end(),
                      std::back_inserter(others));
  return others.empty() ? "" : what + sighting_text(read, others.front());
}

// Closed intervals, in order and with gaps between them.
using Sums = std::vector<std::pair<std::int64_t, std::int64_t>>;

Sums sums_after(const Sums& before, std::int64_t delta, bool is_due) {
  Sums all = is_due ? Sums() : before;
  for (const auto& [low, high] : before) all.emplace_back(low + delta, high + delta);
  std::ranges::sort(all);
  Sums merged = {all.front()};
  for (const auto& [low, high] : all) {
    if (low > merged.back().second + 1) merged.emplace_back(low, high);
    merged.back().second = std::max(merged.back().second, high);
  }
  // Closing the gaps only allows more.
  return merged.size() > kSumIntervalsMax ? Sums{{merged.front().first, merged.back().second}}
                                          : merged;
}

std::string sums_text(const Sums& sums) {
  std::string text;
  for (const auto& [low, high] : sums) {
    text += (text.empty() ? "" : " or ") + std::to_string(low);
    if (low < high) text += " to " + std::to_string(high);
  }
  return text;
}

}  // namespace

std::optional<Objection> check_early_sets(const History& history) {
  Value::List added;
  const auto add = [&](const Value& element) {
    added.insert(std::upper_bound(added.begin(), added.end(), element), element);
  };
  return judge_early_reads(history, add, [&](const Operation& read) {
    return first_element_outside(added, read, "a read has an element that no add explains: ");
  });
}

std::optional<Objection> check_seen_elements(const History& history) {
  const std::vector<Operation>& all = history.operations;
  const auto last = std::find_if(all.rbegin(), all.rend(), is_final_read);
  if (last == all.rend()) return std::nullopt;
  const auto ignore = [](const Value&) {};
  std::optional<Objection> found = judge_early_reads(history, ignore, [&](const Operation& read) {
    if (read.returned_at > last->invoked_at) return std::string();
    return first_element_outside(last->results[0].list(), read,
                                 "an element has vanished before the final reads: ");
  });
  if (found) found->witness.push_back(static_cast<std::uint64_t>(all.rend() - last) - 1);
  return found;
}

std::optional<Objection> check_early_sums(const History& history) {
  std::int64_t least = 0;
  std::int64_t most = 0;
  const auto add = [&](const Value& delta) {
    (delta.number() < 0 ? least : most) += delta.number();
  };
  return judge_early_reads(history, add, [&](const Operation& read) {
    const std::int64_t sum = read.results[0].number();
    if (sum >= least && sum <= most) return std::string();
    return "a read has an impossible sum: " + sighting_text(read, sum) +
           ", but the adds so far allow only " + sums_text({{least, most}});
  });
}

std::optional<Objection> check_final_sums(const History& history) {
  const auto first = std::ranges::find_if(history.operations, is_final_read);
  if (first == history.operations.end()) return std::nullopt;
  Sums sums = {{0, 0}};
  for (const Operation& op : history.operations) {
    if (!may_add(op)) continue;
    const bool is_due = op.outcome == Outcome::kOk && op.returned_at <= first->invoked_at;
    sums = sums_after(sums, op.arguments[0].number(), is_due);
  }
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const Operation& op = history.operations[i];
    if (!is_final_read(op)) continue;
    const std::int64_t sum = op.results[0].number();
    const auto has_sum = [sum](const auto& one) { return one.first <= sum && sum <= one.second; };
    if (std::ranges::any_of(sums, has_sum)) continue;
    return Objection{"a node ends with a wrong sum: " + reader_text(op) + " has " +
                         std::to_string(sum) + ", but the adds give " + sums_text(sums),
                     {i}};
  }
  return std::nullopt;
}

}  // namespace plumbline::checker
