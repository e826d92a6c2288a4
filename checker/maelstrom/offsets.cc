#include "checker/maelstrom/offsets.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/guarantees/split_polls.h"

namespace plumbline::checker {
namespace {

// What has been acknowledged and polled of one key.
struct LogProgress {
  std::int64_t polled = -1;
  std::map<std::int64_t, std::uint64_t> sends;  // The index of each, by offset.

  void take(const Operation& op, std::uint64_t index) {
    polled = std::max(polled, last_polled(op));
    if (op.function == Function::kSend && op.outcome == Outcome::kOk)
      sends.emplace(op.results[0].number(), index);
  }

  std::optional<Objection> judge(std::string_view key, std::int64_t committed) const {
    const auto send = sends.upper_bound(polled);
    if (send == sends.end() || send->first >= committed) return std::nullopt;
    return Objection{"a committed offset passes over a message: key " + std::string(key) + " has " +
                         std::to_string(committed) + ", but no client has polled offset " +
                         std::to_string(send->first),
                     {send->second}};
  }
};

LogProgress progress_of(const History& history, const std::string& key) {
  LogProgress log;
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    if (history.operations[i].key.view() == key) log.take(history.operations[i], i);
  }
  return log;
}

}  // namespace

std::int64_t last_polled(const Operation& op) {
  const bool has_records =
      op.function == Function::kPoll && op.outcome == Outcome::kOk && !op.results[0].list().empty();
  return has_records ? op.results[0].list().back().list()[0].number() : -1;
}

std::int64_t highest_polled(const History& history, const std::string& key) {
  return progress_of(history, key).polled;
}

std::optional<Objection> check_committed_offsets(const History& history) {
  const std::vector<Operation>& all = history.operations;
  // By the time of the answer. At one time, polls come before lists.
  std::multimap<std::pair<std::int64_t, bool>, std::uint64_t> answers;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].outcome == Outcome::kOk)
      answers.emplace(std::pair(all[i].returned_at, all[i].name() != "poll"), i);
  }
  std::map<std::string, LogProgress> logs;
  for (const auto& [time, i] : answers) {
    if (all[i].name() != "list_committed_offsets") {
      for (const Operation& part : split_poll(all[i])) logs[part.key.str()].take(part, i);
      continue;
    }
    for (const Value& pair : all[i].results) {
      const std::string key(pair.list()[0].text());
      std::optional<Objection> found = logs[key].judge(key, pair.list()[1].number());
      if (!found) continue;
      found->witness.push_back(i);
      return found;
    }
  }
  return std::nullopt;
}

}  // namespace plumbline::checker
