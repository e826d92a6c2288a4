#include "checker/maelstrom/unseen_writes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/guarantees/split_polls.h"

namespace plumbline::checker {
namespace {

// What one server has acknowledged and returned of one key: the offsets of a log, or the values of
// transactions.
struct Sightings {
  std::set<Value> written;
  std::set<Value> seen;
  bool has_register_value = false;
  std::optional<Value> last_in_ending;  // What the last read returned; nil for a log.
};
using SightingsByServer = std::map<std::string, Sightings>;
using SightingsByKey = std::map<Value, SightingsByServer>;

void note_txn(const Operation& txn, bool is_final, SightingsByKey& keys) {
  std::set<Value> own;
  for (const Value& step : txn.results) {
    Sightings& key = keys[step.list()[1]][txn.server().str()];
    const Value& value = step.list()[2];
    if (step.list()[0] != "r") {
      own.insert(step.list()[1]);
      if (!is_final) key.written.insert(value);
    } else if (!own.contains(step.list()[1])) {
      if (is_final) key.last_in_ending = value;
      if (value.is_list()) key.seen.insert(value.list().begin(), value.list().end());
      if (value.is_list() || value.is_nil()) continue;
      key.has_register_value = true;
      key.seen.insert(value);
    }
  }
}

void note_log(const Operation& op, bool is_final, SightingsByKey& keys) {
  const std::string server = op.server().str();
  if (op.function == Function::kSend && !is_final)
    keys[op.key.view()][server].written.insert(op.results[0]);
  if (op.name() != "poll") return;
  // An answer may leave out a key without records.
  if (is_final && op.function == Function::kOwn) {
    for (const Value& asked : op.arguments) keys[asked.list()[0]][server].last_in_ending = Value();
  }
  for (const Operation& part : split_poll(op)) {
    Sightings& key = keys[part.key.view()][server];
    if (is_final) key.last_in_ending = Value();
    for (const Value& record : part.results[0].list()) key.seen.insert(record.list()[0]);
  }
}

SightingsByKey sightings_in(const History& history, std::int64_t ending_from) {
  SightingsByKey keys;
  for (const Operation& op : history.operations) {
    if (op.outcome != Outcome::kOk) continue;
    (op.function == Function::kTxn ? note_txn : note_log)(op, op.invoked_at >= ending_from, keys);
  }
  return keys;
}

std::optional<UnseenWrites> not_among(std::set<Value> written, const Sightings& reader) {
  std::erase_if(written, [&](const Value& value) { return reader.seen.contains(value); });
  if (written.empty()) return std::nullopt;
  return UnseenWrites{written.size(), written.begin()->is_int() ? written.begin()->number() : 0,
                      reader.last_in_ending.has_value()};
}

bool is_settled_register(const SightingsByServer& servers) {
  std::set<Value> last_values;
  bool is_register = false;
  for (const auto& [name, server] : servers) {
    if (server.last_in_ending) last_values.insert(*server.last_in_ending);
    is_register = is_register || server.has_register_value;
  }
  return is_register && last_values.size() == 1;
}

struct OffsetCommit {
  const Operation* operation = nullptr;
  std::int64_t offset = 0;
};

std::uint64_t count_unlisted(const std::vector<OffsetCommit>& commits, const Operation& list,
                             const Value& key) {
  std::int64_t listed = INT64_MIN;
  for (const Value& pair : list.results) {
    if (pair.list()[0] == key) listed = pair.list()[1].number();
  }
  std::int64_t replaced_until = -1;
  for (const auto& [commit, offset] : commits) {
    if (offset != listed || commit->outcome == Outcome::kFail) continue;
    replaced_until =
        std::max(replaced_until, commit->outcome == Outcome::kOk ? commit->returned_at : kNever);
  }
  return static_cast<std::uint64_t>(std::ranges::count_if(commits, [&](const OffsetCommit& one) {
    const Operation& commit = *one.operation;
    return commit.outcome == Outcome::kOk && commit.returned_at <= list.invoked_at &&
           one.offset > listed && commit.invoked_at > replaced_until;
  }));
}

}  // namespace

UnseenByKey find_unseen_writes(const History& history, std::int64_t ending_from) {
  UnseenByKey unseen;
  for (auto& [key, servers] : sightings_in(history, ending_from)) {
    Sightings all;
    for (auto& [name, server] : servers) {
      all.written.merge(server.written);
      all.seen.merge(server.seen);
      all.has_register_value = all.has_register_value || server.has_register_value;
      if (server.last_in_ending) all.last_in_ending = server.last_in_ending;
    }
    if (all.has_register_value) continue;
    if (const auto writes = not_among(all.written, all)) unseen[key] = *writes;
  }
  return unseen;
}

std::map<std::string, UnseenByKey> find_unshared_writes(const History& history,
                                                        std::int64_t ending_from) {
  std::map<std::string, UnseenByKey> unshared;
  for (const auto& [key, servers] : sightings_in(history, ending_from)) {
    if (is_settled_register(servers)) continue;
    for (const auto& [name, reader] : servers) {
      if (!reader.last_in_ending) continue;
      std::set<Value> elsewhere;
      for (const auto& [other, writer] : servers) {
        if (other != name) elsewhere.insert(writer.written.begin(), writer.written.end());
      }
      if (const auto writes = not_among(std::move(elsewhere), reader))
        unshared[name][key] = *writes;
    }
  }
  return unshared;
}

std::map<std::string, UnseenByKey> find_unlisted_commits(const History& history,
                                                         std::int64_t ending_from) {
  std::map<Value, std::vector<OffsetCommit>> commits;
  std::map<std::pair<std::string, Value>, const Operation*> last_lists;  // By server and key.
  for (const Operation& op : history.operations) {
    const bool is_last_list = op.name() == "list_committed_offsets" && op.outcome == Outcome::kOk &&
                              op.invoked_at >= ending_from;
    for (const Value& argument : op.arguments) {
      if (is_last_list) last_lists[{op.server().str(), argument}] = &op;
      if (op.name() == "commit_offsets")
        commits[argument.list()[0]].push_back({&op, argument.list()[1].number()});
    }
  }
  std::map<std::string, UnseenByKey> unlisted;
  for (const auto& [place, list] : last_lists) {
    const auto& [server, key] = place;
    if (const std::uint64_t count = count_unlisted(commits[key], *list, key); count > 0)
      unlisted[server][key] = {.count = count, .was_read_in_ending = true};
  }
  return unlisted;
}

}  // namespace plumbline::checker
