#include "nodes/partition/two_phase/ledger.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace plumbline::two_phase {
namespace {

// A replica writes its ledger with each batch.
constexpr int kOpenMax = 256;
constexpr std::size_t kLedgerBytesMax = 4 << 20;

bool locks(const mkv::Transaction& prepared, const Bytes& key) {
  return std::binary_search(prepared.keys().begin(), prepared.keys().end(), key);
}

void erase(google::protobuf::RepeatedPtrField<mkv::Transaction>& all, BytesView id) {
  for (int i = all.size() - 1; i >= 0; --i) {
    if (all[i].id() == id) all.DeleteSubrange(i, 1);
  }
}

}  // namespace

bool writes_in(const mkv::Transaction& prepared, placement::Range range) {
  const auto first =
      std::lower_bound(prepared.writes().begin(), prepared.writes().end(), range.start,
                       [](const mkv::Row& row, BytesView key) { return row.key() < key; });
  return first != prepared.writes().end() && range.contains(first->key());
}

bool is_blocked(const mkv::Ledger& ledger, const mkv::Operation& operation) {
  const Bytes& key = operation.key();
  return std::any_of(ledger.prepared().begin(), ledger.prepared().end(),
                     [&](const mkv::Transaction& other) {
                       if (operation.kind() != mkv::Operation::GET) return locks(other, key);
                       return writes_in(other, {key, placement::key_after(key)});
                     });
}

bool prepare(mkv::Ledger& ledger, mkv::Transaction txn) {
  // decide() may have answered "aborted" before this PREPARE arrived. With the lock on its primary
  // key, the transaction could still commit, although a participant has dropped its writes.
  if (locks(txn, txn.primary()) && txn.round() < ledger.round()) return false;
  if (ledger.prepared_size() + ledger.committed_size() >= kOpenMax ||
      ledger.ByteSizeLong() >= kLedgerBytesMax)
    return false;
  *ledger.add_prepared() = std::move(txn);
  return true;
}

// A commit needs the lock on the primary key, and an abort takes that lock away. So aborts need no
// record. If the lock has not arrived yet, a new round keeps it out.
std::uint64_t decide(mkv::Ledger& ledger, const mkv::Transaction& txn) {
  for (const mkv::Transaction& committed : ledger.committed()) {
    if (committed.id() == txn.id()) return committed.etag();
  }
  const bool is_open = std::any_of(ledger.prepared().begin(), ledger.prepared().end(),
                                   [&](const mkv::Transaction& own) {
                                     return own.id() == txn.id() && locks(own, txn.primary());
                                   });
  if (!is_open) {
    ledger.set_round(std::max(ledger.round(), txn.round() + 1));
    return 0;
  }
  // Without this record, a participant that asks later would get "aborted" for a commit.
  if (txn.etag() != 0) *ledger.add_committed() = txn;
  return txn.etag();
}

// After a merge, a ledger may have several parts of one transaction.
std::vector<mkv::Row> finish(mkv::Ledger& ledger, BytesView id, std::uint64_t decision) {
  std::vector<mkv::Row> rows;
  for (mkv::Transaction& own : *ledger.mutable_prepared()) {
    if (own.id() != id || decision == 0) continue;
    for (mkv::Row& row : *own.mutable_writes())
      rows.emplace_back(std::move(row)).set_etag(decision);
  }
  erase(*ledger.mutable_prepared(), id);
  return rows;
}

void forget(mkv::Ledger& ledger, BytesView id) { erase(*ledger.mutable_committed(), id); }

mkv::Ledger part_of(const mkv::Ledger& ledger, placement::Range range) {
  mkv::Ledger part;
  // Each part keeps the round, or a split would admit a PREPARE that the whole has shut out.
  part.set_round(ledger.round());
  for (const mkv::Transaction& whole : ledger.prepared()) {
    mkv::Transaction own;
    own.set_id(whole.id());
    own.set_primary(whole.primary());
    own.set_round(whole.round());
    for (const Bytes& key : whole.keys()) {
      if (range.contains(key)) own.add_keys(key);
    }
    for (const mkv::Row& row : whole.writes()) {
      if (range.contains(row.key())) *own.add_writes() = row;
    }
    if (!own.keys().empty()) *part.add_prepared() = std::move(own);
  }
  // Participants ask for a decision by the primary key, so the record follows that key.
  for (const mkv::Transaction& decision : ledger.committed()) {
    if (range.contains(decision.primary())) *part.add_committed() = decision;
  }
  return part;
}

void merge(mkv::Ledger& ledger, const mkv::Ledger& other) {
  const std::uint64_t round = std::max(ledger.round(), other.round());
  ledger.MergeFrom(other);
  ledger.set_round(round);
}

}  // namespace plumbline::two_phase
