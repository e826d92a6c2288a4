#include "nodes/etcd/members/members.h"

#include <limits>
#include <utility>

#include "nodes/base/host.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/members/url.h"

namespace plumbline::etcd {
namespace {

// No record of nodes/etcd/mvcc begins like this.
constexpr BytesView kRecords = "m";
constexpr BytesView kClusterIdRecord = "C";

Bytes key_of(ReplicaId member) { return Bytes(kRecords) + std::to_string(member.value); }

}  // namespace

Members::Members(const mvcc::Backend& backend) {
  if (const auto id = backend.get(kClusterIdRecord)) cluster_id_ = number_at<std::uint64_t>(*id, 0);
  const std::unique_ptr<mvcc::Cursor> record = backend.cursor();
  for (record->seek(kRecords); record->valid() && record->key().starts_with(kRecords);
       record->next()) {
    if (auto member = decode(record->value())) {
      all_[ReplicaId(static_cast<std::uint32_t>(member->id()))] = std::move(*member);
    }
  }
}

std::optional<etcdserverpb::Member> Members::decode(BytesView bytes) {
  std::optional<etcdserverpb::Member> member(std::in_place);
  const bool valid = member->ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
                     member->id() != 0 && member->id() <= std::numeric_limits<std::uint32_t>::max();
  return valid ? std::move(member) : std::nullopt;
}

void Members::publish(Method method, etcdserverpb::Member member, mvcc::Backend& backend) {
  const ReplicaId id(static_cast<std::uint32_t>(member.id()));
  const etcdserverpb::Member* const known = find(id);
  if (known != nullptr && method == Method::kIntroduceMember) return;
  if (known != nullptr && method == Method::kUpdateMember) {
    if (member.name().empty()) member.set_name(known->name());
    if (member.peerurls().empty()) *member.mutable_peerurls() = known->peerurls();
    if (member.clienturls().empty()) *member.mutable_clienturls() = known->clienturls();
  }
  backend.put(key_of(id), member.SerializeAsString());
  all_[id] = std::move(member);
}

void Members::set_cluster_id(std::uint64_t id, mvcc::Backend& backend) {
  Bytes record;
  append_number(record, id);
  backend.put(kClusterIdRecord, record);
  cluster_id_ = id;
}

const etcdserverpb::Member* Members::find(ReplicaId member) const {
  const auto found = all_.find(member);
  return found == all_.end() ? nullptr : &found->second;
}

std::optional<Address> Members::client_address_of(ReplicaId member) const {
  const etcdserverpb::Member* const known = find(member);
  if (known == nullptr) return std::nullopt;
  // Members call each other by TLS where they can, and may be on different machines.
  const auto rank = [](const Url& url) {
    return std::pair(url.is_https, !is_loopback_host(url.address.host));
  };
  std::optional<Url> best;
  for (const std::string& text : known->clienturls()) {
    std::optional<Url> url = parse_url(text);
    if (url && (!best || rank(*url) > rank(*best))) best = std::move(url);
  }
  if (!best) return std::nullopt;
  if (is_any_host(best->address.host) && !known->peerurls().empty()) {
    if (const auto peer = parse_url(known->peerurls(0))) best->address.host = peer->address.host;
  }
  return best->address;
}

}  // namespace plumbline::etcd
