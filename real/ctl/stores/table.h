#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "real/ctl/commands.h"
#include "real/ctl/keys.h"
#include "real/ctl/members.h"
#include "real/ctl/remote.h"
#include "real/ctl/sign_in.h"

namespace plumbline::ctl {

// How plumbctl works with one kind of store. The defaults suit a store that is one Raft group and
// serves `KvClient`. A null function is a feature that the store lacks. Functions may throw
// Failure.
struct StoreKind {
  std::string_view name;                 // as the status of its servers reports it
  const char* program = nullptr;         // starts a node; by default, plumbd replica --store NAME
  const char* default_server = nullptr;  // commands of `Remote` also look for the store here
  bool has_urls = false;                 // its servers may be given as http[s]://HOST:PORT
  bool has_browse = false;               // it serves `Remote`: list, watch, history, export, import
  bool has_namespaces = false;
  const char* secret_variable = nullptr;  // if set, it replaces the token for changes of members

  std::unique_ptr<Keys> (*keys)(const Store&) = replica_keys;
  Answer (*increment)(Remote&, const Bytes& key, std::int64_t delta) = nullptr;
  void (*backup)(Remote&, const Remote::TakeBytes&) = nullptr;
  // Returns the user's token; nothing if the store's accounts are not enabled.
  std::optional<std::string> (*sign_in)(const Store&, const Credentials&) = nullptr;

  Report (*status)(const Store&) = group_status;
  Report (*list_members)(const Store&) = list_group;
  Report (*remove_member)(const Store&, const MemberName&) = remove_from_group;
  // The Raft group for `transfer` and for the other changes of members.
  Cluster (*group)(const Store&) = group_with_leader;

  // Adds the commands that no other store has.
  void (*add_commands)(CLI::App&, CommonFlags&, Report&) = nullptr;
};

// The last row stands for all names that have no row of their own.
std::span<const StoreKind> store_kinds();
const StoreKind& kind_named(std::string_view name);
std::string kind_name(const wire::Status& status);
inline const StoreKind& kind_of(const wire::Status& status) {
  return kind_named(kind_name(status));
}
// Servers that are given as URLs may be behind a proxy, so they are not asked for a status.
const StoreKind& kind_at_urls(bool has_namespaces);

}  // namespace plumbline::ctl
