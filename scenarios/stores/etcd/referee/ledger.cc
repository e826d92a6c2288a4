#include "scenarios/stores/etcd/referee/ledger.h"

#include <algorithm>
#include <iterator>

#include "nodes/base/hex.h"

namespace plumbline::scenarios::referee {

bool Window::any(const std::function<bool(Index)>& holds) const {
  for (Index index = last + 1; index-- > first;) {
    if (holds(index)) return true;
  }
  return false;
}

std::string Window::text() const {
  if (first == last) return "at entry " + std::to_string(first);
  return "from entry " + std::to_string(first) + " to " + std::to_string(last);
}

std::int64_t LeaseLife::checkpoint_at(Index index) const {
  return std::prev(checkpoints.upper_bound(index))->second;
}

const AccountModel& Ledger::accounts_at(Index index) const {
  return std::prev(accounts.upper_bound(index))->second;
}

Index Ledger::index_of(std::int64_t revision) const {
  return revision < 0 ? 0 : std::prev(revisions.upper_bound(revision))->second;
}

std::vector<Bytes> Ledger::keys_of(std::int64_t lease, Index index) const {
  std::vector<Bytes> attached;
  if (!ever_attached.contains(lease)) return attached;
  for (const Bytes& key : ever_attached.at(lease)) {
    const pb::KeyValue* const kv = key_at(key, index);
    if (kv != nullptr && kv->lease() == lease) attached.push_back(key);
  }
  return attached;
}

const LeaseLife* Ledger::lease_at(std::int64_t id, Index index) const {
  const auto lives = leases.find(id);
  if (lives == leases.end()) return nullptr;
  for (const LeaseLife& life : lives->second) {
    if (life.granted <= index && index < life.ended) return &life;
  }
  return nullptr;
}

const pb::KeyValue* Ledger::key_at(const Bytes& key, Index index) const {
  const auto versions = keys.find(key);
  if (versions == keys.end() || versions->second.begin()->first > index) return nullptr;
  const pb::KeyValue& kv = std::prev(versions->second.upper_bound(index))->second;
  return kv.version() == 0 ? nullptr : &kv;
}

const pb::KeyValue* Ledger::owner_at(const Bytes& name, Index index) const {
  const KeyRange queue = queue_of(name);
  const pb::KeyValue* oldest = nullptr;
  for (auto at = keys.lower_bound(queue.key); at != keys.end() && at->first < queue.end; ++at) {
    const pb::KeyValue* const kv = key_at(at->first, index);
    if (kv == nullptr) continue;
    if (oldest == nullptr || kv->create_revision() < oldest->create_revision()) oldest = kv;
  }
  return oldest;
}

KeyRange queue_of(const Bytes& name) { return {name + "/", name + "0"}; }

Bytes key_in_queue(const Bytes& name, std::int64_t lease) {
  const auto bits = static_cast<std::uint64_t>(lease);
  const std::string digits = hex16(lease < 0 ? 0 - bits : bits);
  return name + (lease < 0 ? "/-" : "/") +
         digits.substr(std::min(digits.find_first_not_of('0'), digits.size() - 1));
}

Duration Drift::least_seconds(std::int64_t count) const {
  constexpr std::int64_t kLongerThanAnyRun = 1'000'000;
  return least(seconds(std::min(count, kLongerThanAnyRun)));
}

}  // namespace plumbline::scenarios::referee
