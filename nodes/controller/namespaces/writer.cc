// Executes a committed command, with the same result on each member. A write takes these steps.
//
// 1. Advance the clock to the leader's reading, and check the caller's rights.
// 2. If the session has executed this write before, return that answer (Raft thesis, section 6.3).
// 3. Delete those of its keys that have expired, in a revision of their own.
// 4. Check all conditions, and then change all keys in one revision.

#include "nodes/controller/namespaces/writer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/base/parse_number.h"

namespace plumbline::namespaces {
namespace {

using storage::SqlRow;
using storage::SqlText;

// The work of one tick.
constexpr std::int64_t kExpiredKeysMax = 1000;
constexpr std::int64_t kExpiredBytesMax = 4 << 20;
constexpr std::int64_t kForgottenMax = 4000;

// Of a row of `history` and its index. The value counts as if it were not compressed, because
// members with different versions of zstd must forget the same rows.
std::int64_t history_bytes_of(std::string_view space, std::string_view key, std::int64_t size) {
  return 64 + 2 * signed_of(space.size() + key.size()) + size;
}

// None: the conditions hold.
std::optional<std::string> mismatch_of(const Item& item, const std::optional<Entry>& entry) {
  if (!entry) {
    const bool must_exist = item.if_exists || item.expected || item.if_revision > Revision();
    return must_exist ? std::optional<std::string>("is absent") : std::nullopt;
  }
  if (item.if_revision && *item.if_revision != entry->revision) {
    return "has revision " + std::to_string(entry->revision.value);
  }
  if (item.expected && *item.expected != text_of(entry->value))
    return "has another value than expected";
  return std::nullopt;
}

Outcome add_to(const Entry& entry, std::int64_t delta) {
  if (entry.value.type != Type::kInt) {
    return {Verdict::kConflict, "key " + entry.key + " has the type " + name_of(entry.value.type) +
                                    "; only an int can be incremented"};
  }
  std::int64_t sum = parse_number<std::int64_t>(entry.value.data).value_or(0);
  if (__builtin_add_overflow(sum, delta, &sum)) {
    return {Verdict::kConflict,
            "adding " + std::to_string(delta) + " to key " + entry.key + " overflows 64 bits"};
  }
  return {.text = std::to_string(sum)};
}

}  // namespace

Result<Position> Writer::open() {
  if (const Status made = make_tables(database_); !made) return made.error();
  const Position position = Tables(database_).position();
  commits_.clear();
  added_.clear();
  summary_.revision = position.revision;
  database_.run("SELECT base, forgotten, clock, history_bytes FROM position", {},
                [&](const SqlRow& row) {
                  ids_.base = Revision(unsigned_of(row.number(0)));
                  summary_.forgotten = Revision(unsigned_of(row.number(1)));
                  summary_.clock = nanoseconds(row.number(2));
                  history_bytes_ = row.number(3);
                });
  load_tokens();
  load_members();
  find_deadlines();
  if (const Status loaded = sessions_.load(database_); !loaded) return loaded.error();
  return position;
}

void Writer::load_tokens() {
  const auto rights = std::make_shared<access::Rights>();
  database_.run("SELECT command FROM tokens", {}, [&](const SqlRow& row) {
    const std::optional<Command> command = decode_command(row.bytes(0));
    if (!command || !rights->put(command->token)) database_.report_damage("a token cannot be read");
  });
  summary_.rights = rights;
}

void Writer::load_members() {
  const auto addresses = std::make_shared<Addresses>();
  database_.run("SELECT replica, address FROM members", {}, [&](const SqlRow& row) {
    addresses->emplace(ReplicaId(static_cast<std::uint32_t>(row.number(0))), row.bytes(1));
  });
  summary_.addresses = addresses;
}

void Writer::find_deadlines() {
  summary_.next_expiry = tables().next_expiry();
  summary_.oldest_change.reset();
  database_.run("SELECT clock FROM history ORDER BY id LIMIT 1", {},
                [&](const SqlRow& row) { summary_.oldest_change = nanoseconds(row.number(0)); });
}

Changes Writer::save(const Position& position) {
  save_usage();
  sessions_.save(database_);
  database_.run(
      "UPDATE position SET applied=?, revision=?, digest=?, base=?, forgotten=?, clock=?,"
      " history_bytes=?",
      {signed_of(position.applied.value), signed_of(summary_.revision.value),
       signed_of(position.digest), signed_of(ids_.base.value), signed_of(summary_.forgotten.value),
       summary_.clock.ns, history_bytes_});
  return {std::exchange(commits_, {}), summary_};
}

void Writer::save_usage() {
  for (const auto& [space, added] : std::exchange(added_, {})) {
    database_.run(
        "INSERT INTO namespaces VALUES(?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET"
        " keys=keys+?2, bytes=bytes+?3, stored_bytes=stored_bytes+?4, revision=?5",
        {SqlText{space}, added.keys, added.bytes, added.stored_bytes,
         signed_of(added.revision.value)});
  }
}

void Writer::start_anew(Revision revision) {
  database_.run("DELETE FROM history");
  database_.run("DELETE FROM sessions");
  database_.run("DELETE FROM members");
  // Clients may have seen changes that the backup lacks, so each namespace counts as changed.
  database_.run("UPDATE namespaces SET revision=?", {signed_of(revision.value)});
  ids_.base = summary_.forgotten = summary_.revision = revision;
  history_bytes_ = 0;
}

machine::Answer Writer::answer(Outcome outcome) const {
  outcome.revision = summary_.revision;
  return to_answer(outcome);
}

machine::Answer Writer::execute(LogIndex index, const Command& command) {
  // The clock never goes back, even if a new leader's reading is earlier than an applied one.
  summary_.clock = std::max(summary_.clock, command.clock);
  if (!is_allowed(command, *summary_.rights)) {
    return answer({Verdict::kDenied,
                   "the token lacks a right; a write with a condition needs read and write"});
  }
  switch (command.kind) {
    case Command::Kind::kWrite: return write_once(index, command);
    case Command::Kind::kOpenSession:
      return answer({.text = std::to_string(sessions_.open(index, command).value)});
    case Command::Kind::kPutToken:
    case Command::Kind::kRevokeToken: return answer(change_token(command));
    case Command::Kind::kTick: tick(command);
  }
  return answer({});
}

machine::Answer Writer::write_once(LogIndex index, const Command& command) {
  const auto run = [&] { return answer(write(command)); };
  if (!command.attempt.session) return run();
  if (auto first = sessions_.answer_once(index, command, run)) return std::move(*first);
  // The first attempt may have taken effect. To execute this one could apply the write twice.
  return answer({Verdict::kForgotten,
                 "the session, or this write of it, is no longer known; open another session"});
}

bool Writer::replaces_too_much(const Command& command) const {
  if (!may_replace_too_much(command)) return false;
  std::uint64_t bytes = 0;
  for (const Item& item : command.writes) {
    database_.run("SELECT size FROM entries WHERE namespace=? AND key=?",
                  {SqlText{command.space}, SqlText{item.key}},
                  [&](const SqlRow& row) { bytes += unsigned_of(row.number(0)); });
  }
  return bytes > kReplacedBytesMax;
}

Outcome Writer::write(const Command& command) {
  if (replaces_too_much(command)) {
    return {Verdict::kTooLarge, "the batch replaces or deletes more than " +
                                    std::to_string(kReplacedBytesMax) + " bytes; split it"};
  }
  expire_keys_of(command);
  Outcome outcome;
  Updates updates;
  // No item is written before all have passed, so one failed condition refuses the whole batch.
  for (const Item& item : command.writes) {
    outcome = plan(command.space, item, updates[item.key]);
    if (outcome.verdict != Verdict::kDone) return outcome;
  }
  commit(command.space, std::move(updates), command.time);
  return outcome;
}

Outcome Writer::plan(const std::string& space, const Item& item, Update& update) const {
  // A put replaces the TTL too. With the old deadline, a value without a TTL would expire.
  update = {.value = item.value, .ttl = milliseconds(item.ttl_ms)};
  if (item.ttl_ms != 0) update.expires_at = summary_.clock + update.ttl;
  if (!item.reads()) return {};
  const std::optional<Entry> entry = tables().find(space, item.key);
  if (const auto why = mismatch_of(item, entry))
    return {Verdict::kMismatch, "key " + item.key + " " + *why};
  if (item.delta) {
    const Entry old = entry.value_or(Entry{.value = {Type::kInt, "0"}});
    Outcome sum = add_to(old, *item.delta);
    // An increment keeps the deadline, so a counter expires however often it is raised.
    update = {Value{Type::kInt, sum.text}, old.ttl, old.expires_at};
    return sum;
  }
  if (item.restore) {
    Past past = tables().find_at(space, item.key, *item.restore);
    const std::string revision = "revision " + std::to_string(item.restore->value);
    if (!past.is_known) return {Verdict::kForgotten, "the history does not have " + revision};
    if (!past.entry) return {Verdict::kAbsent, "key " + item.key + " was absent at " + revision};
    // Only the value returns. It gets a new revision, because caches ignore an earlier one.
    update.value = std::move(past.entry->value);
  }
  return {};
}

void Writer::commit(const std::string& space, Updates updates, std::int64_t time) {
  Commit made{.revision = summary_.revision.next(), .space = space};
  for (auto& [key, update] : updates) {
    if (change(made, key, update, time)) made.writes.push_back({key, std::move(update.value)});
  }
  if (made.writes.empty()) return;
  summary_.revision = made.revision;
  commits_.push_back(std::move(made));
}

// False: the key is absent, and stays so.
bool Writer::change(const Commit& commit, const std::string& key, const Update& update,
                    std::int64_t time) {
  const Row old = find_row(database_, commit.space, key);
  if (!old.revision && !update.value) return false;
  time = std::max(time, old.updated_at);
  remember(commit, key, old, time);
  if (old.revision) count(commit, key, old, -1);
  if (!update.value) {
    database_.run("DELETE FROM entries WHERE rowid=?", {old.rowid});
    return true;
  }
  const Row row = pack(*update.value);
  count(commit, key, row, 1);
  const char* const sql =
      old.revision
          ? "UPDATE entries SET revision=?3, type=?4, updated_at=?5, ttl=?6, expires_at=?7,"
            " size=?8, zstd=?9, value=?10 WHERE rowid=?1"
          : "INSERT INTO entries VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
  using storage::SqlValue;
  database_.run(sql,
                {old.revision ? SqlValue(old.rowid) : SqlValue(SqlText{commit.space}), SqlText{key},
                 signed_of(commit.revision.value), SqlText{name_of(row.type)}, time, update.ttl.ns,
                 update.expires_at.ns, row.size, std::int64_t{row.is_compressed}, row.column()});
  if (update.ttl != Duration()) summary_.note_expiry(update.expires_at);
  return true;
}

// Adds the next change of `commit` to the history, with the version that it replaces.
void Writer::remember(const Commit& commit, const std::string& key, const Row& old,
                      std::int64_t time) {
  const std::int64_t id =
      ids_.id_of({commit.revision, static_cast<std::uint32_t>(commit.writes.size())});
  database_.run("INSERT INTO history VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                {id, SqlText{commit.space}, SqlText{key}, time, summary_.clock.ns,
                 signed_of(old.revision.value), SqlText{name_of(old.type)}, old.updated_at,
                 old.ttl.ns, old.size, std::int64_t{old.is_compressed}, old.column()});
  history_bytes_ += history_bytes_of(commit.space, key, old.size);
  if (!summary_.oldest_change) summary_.oldest_change = summary_.clock;
}

void Writer::count(const Commit& commit, const std::string& key, const Row& row, int sign) {
  Usage& added = added_[commit.space];
  added.keys += sign;
  added.bytes += sign * (signed_of(key.size()) + row.size);
  added.stored_bytes += sign * signed_of(key.size() + row.stored.size());
  added.revision = commit.revision;
}

Outcome Writer::change_token(const Command& command) {
  // The event loop may be reading the old ones.
  const auto rights = std::make_shared<access::Rights>(*summary_.rights);
  const SqlText name{command.token.name};
  if (command.kind == Command::Kind::kRevokeToken) {
    rights->revoke(command.token.name);
    database_.run("DELETE FROM tokens WHERE name=?", {name});
  } else if (rights->put(command.token)) {
    database_.run("REPLACE INTO tokens VALUES(?, ?)", {name, storage::SqlBlob{encode(command)}});
  } else {
    return {Verdict::kConflict, "another token has this secret; choose a new one"};
  }
  summary_.rights = rights;
  return {};
}

void Writer::tick(const Command& command) {
  database_.run("REPLACE INTO members VALUES(?, ?)",
                {signed_of(command.tick.leader.value), SqlText{command.tick.address}});
  load_members();
  expire_oldest(command.time);
  forget_history(command.tick);
  find_deadlines();
}

// A write may come before the tick that would have deleted its keys.
void Writer::expire_keys_of(const Command& command) {
  if (!summary_.next_expiry || *summary_.next_expiry > summary_.clock) return;
  Updates deletes;
  for (const Item& item : command.writes) {
    const Row row = find_row(database_, command.space, item.key);
    if (row.ttl != Duration() && row.expires_at <= summary_.clock) deletes.try_emplace(item.key);
  }
  commit(command.space, std::move(deletes), command.time);
}

void Writer::expire_oldest(std::int64_t time) {
  std::map<std::string, Updates> deletes;
  std::int64_t bytes = 0;
  // The order is total, so all members stop at the same key when a tick reaches its limit.
  database_.run(
      "SELECT namespace, key, size FROM entries WHERE expires_at>0 AND expires_at<=?"
      " ORDER BY expires_at, namespace, key LIMIT ?",
      {summary_.clock.ns, kExpiredKeysMax}, [&](const SqlRow& row) {
        if (bytes >= kExpiredBytesMax) return;
        bytes += row.number(2);
        deletes[std::string(row.bytes(0))].try_emplace(std::string(row.bytes(1)));
      });
  for (auto& [space, keys] : deletes) commit(space, std::move(keys), time);
}

void Writer::forget_history(const Tick& tick) {
  const auto must_forget = [&](Duration changed) {
    return summary_.clock - changed >= tick.history_age ||
           unsigned_of(history_bytes_) > tick.history_bytes;
  };
  if (!summary_.oldest_change || !must_forget(*summary_.oldest_change)) return;
  std::int64_t last = 0;
  database_.run("SELECT id, clock, namespace, key, size FROM history ORDER BY id LIMIT ?",
                {kForgottenMax}, [&](const SqlRow& row) {
                  if (!must_forget(nanoseconds(row.number(1)))) return;
                  last = row.number(0);
                  history_bytes_ -= history_bytes_of(row.bytes(2), row.bytes(3), row.number(4));
                });
  // A revision counts as forgotten as soon as one of its changes is, so no stream replays a part.
  summary_.forgotten = ids_.position_of(last).revision;
  database_.run("DELETE FROM history WHERE id<=?", {last});
  save_usage();
  database_.run("DELETE FROM namespaces WHERE keys=0 AND revision<=?",
                {signed_of(summary_.forgotten.value)});
}

}  // namespace plumbline::namespaces
