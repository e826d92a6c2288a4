#include "nodes/controller/namespaces/session_table.h"

#include "nodes/base/hex.h"
#include "nodes/controller/namespaces/rows.h"

namespace plumbline::namespaces {
namespace {

// The id of a session can be guessed, and a restored store gives the same ids again. The nonce and
// the caller keep a client from getting the stored answers of another one.
Bytes owner_of(const Command& command) { return hex16(command.nonce) + command.caller; }

}  // namespace

Status SessionTable::load(storage::Sqlite& database) {
  *this = {};
  database.run("SELECT id, owner, state FROM sessions ORDER BY id", {},
               [&](const storage::SqlRow& row) {
                 owners_[SessionId(unsigned_of(row.number(0)))] = row.bytes(1);
                 const auto taken = sessions_.take(row.bytes(2));
                 if (!taken || !*taken) database.report_damage("a session cannot be read");
               });
  sessions_.take_changed();
  return database.status();
}

std::set<SessionId> SessionTable::take_changed() {
  std::set<SessionId> changed = sessions_.take_changed();
  for (const SessionId id : changed) {
    if (!sessions_.all().contains(id)) owners_.erase(id);
  }
  return changed;
}

void SessionTable::save(storage::Sqlite& database) {
  for (const SessionId id : take_changed()) {
    const auto session = sessions_.all().find(id);
    if (session == sessions_.all().end()) {
      database.run("DELETE FROM sessions WHERE id=?", {signed_of(id.value)});
      continue;
    }
    Bytes state;
    machine::Sessions::append(state, id, session->second);
    database.run("REPLACE INTO sessions VALUES(?, ?, ?)",
                 {signed_of(id.value), storage::SqlBlob{owners_[id]}, storage::SqlBlob{state}});
  }
}

SessionId SessionTable::open(LogIndex index, const Command& command) {
  const SessionId id = sessions_.open(index, /*idle_entries=*/0);
  owners_[id] = owner_of(command);
  return id;
}

std::optional<machine::Answer> SessionTable::answer_once(
    LogIndex index, const Command& command, const std::function<machine::Answer()>& execute) {
  const auto owner = owners_.find(command.attempt.session);
  if (owner == owners_.end() || owner->second != owner_of(command)) return std::nullopt;
  return sessions_.answer_once(index, command.attempt, execute);
}

}  // namespace plumbline::namespaces
