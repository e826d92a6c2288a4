#pragma once

#include <map>
#include <optional>
#include <string>

#include "network/etcd/messages.pb.h"
#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/requests.h"
#include "nodes/world/address.h"

namespace plumbline::etcd {

// The names and addresses that members have published through the log, each under the number of its
// replica. They are part of the machine's state, as records of its backend.
class Members {
 public:
  Members() = default;
  // Those that the backend holds.
  explicit Members(const mvcc::Backend& backend);

  // Nothing when the bytes are no Member with a number.
  static std::optional<etcdserverpb::Member> decode(BytesView bytes);
  static bool is_changed_by(Method method) {
    return method == Method::kPublish || method == Method::kUpdateMember ||
           method == Method::kIntroduceMember;
  }
  void publish(Method method, etcdserverpb::Member member, mvcc::Backend& backend);

  // nullptr when it has published nothing.
  const etcdserverpb::Member* find(ReplicaId member) const;
  // Where other members reach its port for clients. Nothing when that is not known.
  std::optional<Address> client_address_of(ReplicaId member) const;
  const std::map<ReplicaId, etcdserverpb::Member>& all() const { return all_; }

  // The id that a restore has given to the cluster. Nothing: it has that of its options.
  std::optional<std::uint64_t> cluster_id() const { return cluster_id_; }
  void set_cluster_id(std::uint64_t id, mvcc::Backend& backend);

 private:
  std::map<ReplicaId, etcdserverpb::Member> all_;
  std::optional<std::uint64_t> cluster_id_;
};

}  // namespace plumbline::etcd
