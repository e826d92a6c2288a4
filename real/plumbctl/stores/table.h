#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "real/plumbctl/archive.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/keys.h"
#include "real/plumbctl/members.h"
#include "real/plumbctl/remote.h"
#include "real/plumbctl/sign_in.h"

namespace plumbline::ctl {

// How plumbctl works with one kind of store. The defaults suit a store that is one Raft group and
// serves `KvClient`. A null function is a feature that the store lacks. Functions may throw
// Failure.
struct StoreKind {
  std::string_view name;                  // as the status of its servers reports it
  const char* program = nullptr;          // starts a node; by default, plumbd replica --store NAME
  const char* default_servers = nullptr;  // where a store without flags listens
  bool has_group = true;                  // its members are a Raft group, and serve frames
  bool has_one_leader = true;             // no key is served without that group's leader
  bool has_keys = true;                   // it serves `Remote`
  bool has_history = false;
  bool has_revisions = false;  // of single keys
  bool has_namespaces = false;
  const char* secret_variable = nullptr;  // an older name; if it is set, it replaces the token

  std::unique_ptr<Keys> (*keys)(const Store&) = replica_keys;
  Answer (*increment)(Remote&, const Bytes& key, std::int64_t delta) = nullptr;
  void (*backup)(Remote&, const Remote::TakeBytes&) = download_archive;
  // Returns the user's token; nothing if the store's accounts are not enabled.
  std::optional<std::string> (*sign_in)(const Store&, const Credentials&) = nullptr;

  Report (*status)(const Store&) = group_status;
  Report (*list_members)(const Store&) = list_group;
  Report (*remove_member)(const Store&, const MemberName&) = remove_from_group;
  // The Raft group for `transfer` and for the other changes of members.
  Cluster (*group)(const Store&) = group_with_leader;

  // Adds the commands that no other store has.
  void (*add_commands)(CLI::App&, CommonFlags&, Report&) = nullptr;
  Report (*refill)(const Store&) = nullptr;
  // Names the data that may lack acknowledged writes without this node's disk; empty if there is
  // none. A store that is one Raft group has none, because its changes need a majority.
  std::string (*lost_with)(const Store&, NodeId) = nullptr;
};

// The last row stands for all names that have no row of their own.
std::span<const StoreKind> store_kinds();
const StoreKind& kind_named(std::string_view name);
inline const StoreKind& kind_of(const wire::Status& status) { return kind_named(status.store()); }
// From the answer to GET /version. Null if it names none.
const StoreKind* kind_in_version(const http1::Reply& reply);

}  // namespace plumbline::ctl
