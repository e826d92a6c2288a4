#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "network/etcd/admin.pb.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/refusal.h"
#include "nodes/etcd/requests.h"
#include "nodes/replica/command.h"

namespace plumbline::etcd {

struct Alarm {
  etcdserverpb::AlarmType type = etcdserverpb::NONE;
  std::uint64_t member = 0;  // zero: it is not known which

  auto operator<=>(const Alarm&) const = default;
};

// As etcd prints it.
std::string text_of(const Alarm& alarm);
// The command that raises it.
Bytes raise_command(const Alarm& alarm);
// Whether the request may put a key or grant a lease.
bool may_add_data(const Request& request);

// The alarms that commands have raised. They are part of the machine's state, as records of its
// backend, so all members refuse the same commands.
class Alarms {
 public:
  static constexpr BytesView kRecords = "A";

  Alarms() = default;
  // Those that the backend holds.
  explicit Alarms(const mvcc::Backend& backend);

  // Raises or clears one.
  etcdserverpb::AlarmResponse apply(const etcdserverpb::AlarmRequest& request,
                                    mvcc::Backend& backend);
  // For a copy that is only shown.
  void add_unrecorded(const Alarm& alarm) { all_.insert(alarm); }
  // Those of this type; all for NONE.
  etcdserverpb::AlarmResponse list(etcdserverpb::AlarmType type) const;
  const std::set<Alarm>& all() const { return all_; }
  bool has(etcdserverpb::AlarmType type) const;

  // NOSPACE refuses what may add data. CORRUPT refuses all changes that clients ask for.
  std::optional<mvcc::Refusal> refusal_of(const Request& request) const;
  std::optional<mvcc::Refusal> refusal_of(const replica::Command& command) const;

 private:
  std::set<Alarm> all_;
};

}  // namespace plumbline::etcd
