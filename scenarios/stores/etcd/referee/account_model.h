#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/etcd/auth.pb.h"
#include "nodes/base/key_range.h"
#include "scenarios/stores/etcd/referee/wire.h"

namespace plumbline::scenarios::referee {

// Users and roles as docs/stores/accounts.md describes them. It shares no code with the store.
struct AccountModel {
  struct User {
    Bytes password_hash;
    std::set<std::string> roles;
    std::uint64_t password_revision = 0;
  };
  struct Answer {
    std::string error;
    Bytes response;  // without its header
  };

  Bytes key;  // signs tokens; empty: the accounts are disabled
  std::uint64_t revision = 1;
  std::map<std::string, User> users;
  std::map<std::string, std::vector<pb::Permission>> roles;

  bool enabled() const { return !key.empty(); }
  bool has_role(const std::string& user, const std::string& role) const;
  // `right` is READ or WRITE.
  bool covers(const std::string& user, pb::Permission::Type right, const KeyRange& keys) const;

  // Applies a request as it stands in the log. Returns etcd's error, or an empty text.
  std::string change(const std::string& method, BytesView request);
  // Nothing for a method that does not read the accounts.
  std::optional<Answer> read(const std::string& method, BytesView request) const;
};

}  // namespace plumbline::scenarios::referee
