#include "nodes/etcd/auth/account_records.h"

#include <string>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using access::Accounts;

constexpr char kAccountsRecord[] = "Ua";
constexpr char kRoleRecords[] = "Ur";
constexpr char kUserRecords[] = "Uu";

// Calls `take` with the rest of each key that begins with `prefix`, and with its record.
template <class Record, class Take>
void read_account_records(const mvcc::Backend& backend, BytesView prefix, const Take& take) {
  const auto cursor = backend.cursor();
  for (cursor->seek(prefix); cursor->valid() && cursor->key().starts_with(prefix); cursor->next()) {
    Record record;
    const bool parsed = record.ParseFromString(Bytes(cursor->value()));
    PLUMB_ASSERT(parsed, "a record of the accounts is no message of its kind");
    take(std::string(cursor->key().substr(prefix.size())), record);
  }
}

Bytes record_of(const Accounts::User& user) {
  pb::StoredUser record;
  record.set_password(user.password);
  for (const std::string& role : user.roles) record.add_roles(role);
  record.set_since(user.since);
  return record.SerializeAsString();
}

Bytes record_of(const Accounts::Role& role) {
  pb::StoredRole record;
  for (const access::Permission& permission : role) to_wire(permission, *record.add_permissions());
  return record.SerializeAsString();
}

Bytes record_of(const Accounts::State& state) {
  pb::StoredAccounts record;
  record.set_key(state.key);
  record.set_revision(state.revision);
  return record.SerializeAsString();
}

template <class All>
void write_account_records(mvcc::Backend& backend, const char* prefix, const All& all,
                           const std::set<std::string>& changed) {
  for (const std::string& name : changed) {
    const auto found = all.find(name);
    if (found == all.end()) {
      backend.erase(prefix + name);
    } else {
      backend.put(prefix + name, record_of(found->second));
    }
  }
}

}  // namespace

Accounts load_accounts(const mvcc::Backend& backend) {
  Accounts::State state;
  read_account_records<pb::StoredAccounts>(
      backend, kAccountsRecord, [&](const std::string& /*name*/, const pb::StoredAccounts& record) {
        state.key = record.key();
        state.revision = record.revision();
      });
  read_account_records<pb::StoredUser>(
      backend, kUserRecords, [&](const std::string& name, const pb::StoredUser& record) {
        state.users[name] = {record.password(),
                             std::set<std::string>(record.roles().begin(), record.roles().end()),
                             record.since()};
      });
  read_account_records<pb::StoredRole>(backend, kRoleRecords,
                                       [&](const std::string& name, const pb::StoredRole& record) {
                                         Accounts::Role& role = state.roles[name];
                                         for (const pb::Permission& one : record.permissions())
                                           role.push_back(from_wire(one));
                                       });
  return Accounts(std::move(state));
}

void save_accounts(Accounts& accounts, mvcc::Backend& backend) {
  const Accounts::Changed changed = accounts.take_changed();
  const Accounts::State& state = accounts.state();
  write_account_records(backend, kUserRecords, state.users, changed.users);
  write_account_records(backend, kRoleRecords, state.roles, changed.roles);
  backend.put(kAccountsRecord, record_of(state));
}

void save_all_accounts(const Accounts::State& state, mvcc::Backend& backend) {
  for (const auto& [name, user] : state.users) backend.put(kUserRecords + name, record_of(user));
  for (const auto& [name, role] : state.roles) backend.put(kRoleRecords + name, record_of(role));
  backend.put(kAccountsRecord, record_of(state));
}

access::Permission from_wire(const pb::Permission& message) {
  return {.keys = {message.key(), message.range_end()},
          .read = message.permtype() != pb::Permission::WRITE,
          .write = message.permtype() != pb::Permission::READ};
}

void to_wire(const access::Permission& permission, pb::Permission& message) {
  message.set_key(permission.keys.key);
  message.set_range_end(permission.keys.end);
  if (!permission.write) return;
  message.set_permtype(permission.read ? pb::Permission::READWRITE : pb::Permission::WRITE);
}

}  // namespace plumbline::etcd
