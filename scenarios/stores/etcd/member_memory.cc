#include "scenarios/stores/etcd/member_memory.h"

#include <string>

#include "nodes/base/base64.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/replica/replica.h"
#include "scenarios/stores/raft/session_memory.h"

namespace plumbline::scenarios {
namespace {

std::string describe_permissions(const std::vector<access::Permission>& all) {
  std::string text;
  for (const access::Permission& one : all) {
    text += " [" + one.keys.key + ", " + one.keys.end + ")" + (one.read ? " read" : "") +
            (one.write ? " write" : "");
  }
  return text + "\n";
}

// Whether a token is valid follows from the key, and from the revision of its user's password.
std::string describe_accounts(const access::Accounts& accounts) {
  const access::Accounts::State& state = accounts.state();
  std::string text =
      "revision " + std::to_string(state.revision) + "\nkey " + encode_base64(state.key) + "\n";
  for (const auto& [name, user] : state.users) {
    text += "user " + name + " " + user.password + " since " + std::to_string(user.since) + "\n";
    for (const std::string& role : user.roles) text += "user " + name + " is " + role + "\n";
  }
  for (const auto& [name, role] : state.roles) text += "role " + name + describe_permissions(role);
  for (const auto& [name, gathered] : accounts.permissions_by_user()) {
    text += "user " + name + " may" + describe_permissions(gathered.permissions);
  }
  return text;
}

}  // namespace

std::vector<MemoryPart> memory_of_mvcc_member(const Node& node) {
  const replica::Replica& member = *replica::replica_in(&node);
  if (member.applied() < member.core()->commit()) return {};
  const etcd::Machine& machine = etcd::machine_of(*member.group(member.options().group));
  std::string leases;
  machine.live()->leases.for_each([&](LeaseId id, Duration ttl, Duration checkpoint) {
    leases += "lease " + std::to_string(id.value) + " for " + std::to_string(ttl.ns) +
              " ns, checkpoint " + std::to_string(checkpoint.ns) + " ns\n";
  });
  std::string members;
  for (const auto& one : machine.members().all()) members += one.second.SerializeAsString() + "\n";
  std::string alarms;
  for (const etcd::Alarm& alarm : machine.alarms().all()) alarms += etcd::text_of(alarm) + "\n";
  return {{"accounts", describe_accounts(machine.accounts())},
          {"leases", leases},
          {"names and addresses of members", members},
          {"alarms", alarms},
          {"number of keys", std::to_string(machine.keys())},
          {"history", "compacted " + std::to_string(machine.compacted()) + "\ndigest " +
                          std::to_string(machine.store().digest())},
          memory_of_sessions(machine.known_sessions())};
}

}  // namespace plumbline::scenarios
