#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/time.h"
#include "scenarios/stores/etcd/referee/account_model.h"

namespace plumbline::scenarios::referee {

using Index = std::uint64_t;  // of an entry of the log

// The states that may have answered a call: those after the entries `first` to `last`.
struct Window {
  Index first = 0;
  Index last = 0;

  bool any(const std::function<bool(Index)>& holds) const;
  std::string text() const;
};

// A lease from its grant to its end. Its id may be granted again afterwards.
struct LeaseLife {
  Index granted = 0;
  Index ended = UINT64_MAX;
  std::int64_t ttl = 0;
  TrueTime promised_until;
  std::optional<TrueTime> expired_at;
  bool may_get_checkpoints = false;
  std::map<Index, std::int64_t> checkpoints = {{0, 0}};  // in seconds; 0: none

  std::int64_t checkpoint_at(Index index) const;
};

// The accounts, leases and keys after each committed entry of a run.
struct Ledger {
  struct AccountChange {
    std::string method;
    Bytes request;
    std::string error;
  };

  Index last = 0;
  std::map<Index, AccountModel> accounts = {{0, {}}};
  std::map<Index, AccountChange> account_changes;
  std::map<std::int64_t, std::vector<LeaseLife>> leases;
  std::map<Bytes, std::map<Index, pb::KeyValue>> keys;  // version 0: deleted
  std::map<std::int64_t, std::set<Bytes>> ever_attached;
  std::map<std::int64_t, Index> revisions = {{0, 0}};  // the entry that has made each

  const AccountModel& accounts_at(Index index) const;
  Index index_of(std::int64_t revision) const;
  std::vector<Bytes> keys_of(std::int64_t lease, Index index) const;
  // These return nullptr if there is none.
  const LeaseLife* lease_at(std::int64_t id, Index index) const;
  const pb::KeyValue* key_at(const Bytes& key, Index index) const;
  // The oldest key of a lock or an election.
  const pb::KeyValue* owner_at(const Bytes& name, Index index) const;
};

// The keys of a lock or an election, and the one of a lease among them.
KeyRange queue_of(const Bytes& name);
Bytes key_in_queue(const Bytes& name, std::int64_t lease);

// How far the clock of a member may run fast or slow.
struct Drift {
  std::int64_t thousandths = 0;

  // Bounds of a span on one clock, as the other clock measures it.
  Duration least(Duration span) const { return span / 1000 * (1000 - thousandths); }
  Duration most(Duration span) const { return span / (1000 - thousandths) * 1000; }
  Duration least_seconds(std::int64_t count) const;
};

}  // namespace plumbline::scenarios::referee
