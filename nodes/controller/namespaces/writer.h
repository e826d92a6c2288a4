#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/controller/namespaces/command.h"
#include "nodes/controller/namespaces/follower.h"
#include "nodes/controller/namespaces/rows.h"
#include "nodes/controller/namespaces/session_table.h"
#include "nodes/controller/namespaces/tables.h"

namespace plumbline::namespaces {

// Executes commands on the tables, in the transaction that its caller has opened. The result
// depends only on the commands, not on where batches end.
//
// When the database fails, answers mean nothing, and the status of the database has the reason.
class Writer {
 public:
  explicit Writer(storage::Sqlite& database) : database_(database) {}

  // Makes the tables if there are none, and loads what this keeps in memory. To be repeated after a
  // rollback. REQUIRES: no transaction is open.
  Result<Position> open();
  // Makes any number of revisions. A repeated write is answered with that of its first execution.
  machine::Answer execute(LogIndex index, const Command& command);
  // Ends a batch, before the caller commits it.
  Changes save(const Position& position);
  // For a new store from a backup: continues at this revision, without history, sessions and
  // members. save() must follow.
  void start_anew(Revision revision);

  const Summary& summary() const { return summary_; }
  const SessionTable& sessions() const { return sessions_; }
  std::int64_t history_bytes() const { return history_bytes_; }

 private:
  // What a key is to become.
  struct Update {
    std::optional<Value> value;
    Duration ttl;
    Duration expires_at;
  };
  using Updates = std::map<std::string, Update>;

  Tables tables() const { return {database_, summary_.revision, summary_.forgotten, ids_}; }
  machine::Answer answer(Outcome outcome) const;
  void load_tokens();
  void load_members();
  void find_deadlines();

  machine::Answer write_once(LogIndex index, const Command& command);
  bool replaces_too_much(const Command& command) const;
  Outcome write(const Command& command);
  Outcome plan(const std::string& space, const Item& item, Update& update) const;
  void commit(const std::string& space, Updates updates, std::int64_t time);
  bool change(const Commit& commit, const std::string& key, const Update& update,
              std::int64_t time);
  void remember(const Commit& commit, const std::string& key, const Row& old, std::int64_t time);
  void count(const Commit& commit, const std::string& key, const Row& row, int sign);
  void save_usage();

  Outcome change_token(const Command& command);
  void tick(const Command& command);
  void expire_keys_of(const Command& command);
  void expire_oldest(std::int64_t time);
  void forget_history(const Tick& tick);

  storage::Sqlite& database_;
  Summary summary_;
  std::int64_t history_bytes_ = 0;
  ChangeIds ids_;
  SessionTable sessions_;
  // Of this batch.
  std::vector<Commit> commits_;
  std::map<std::string, Usage> added_;
};

}  // namespace plumbline::namespaces
