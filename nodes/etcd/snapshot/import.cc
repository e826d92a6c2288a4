#include "nodes/etcd/snapshot/import.h"

#include <algorithm>
#include <string>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "network/etcd/snapshot.pb.h"
#include "nodes/base/utf8.h"
#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/etcd/mvcc/history_loader.h"
#include "nodes/etcd/snapshot/schema.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::etcd {
namespace {

constexpr std::size_t kImportedBytesPerCommit = 1 << 20;

class Import {
 public:
  Import(const bolt::Reader& file, mvcc::Backend& backend, const std::function<Status()>& commit)
      : file_(file), backend_(backend), commit_(commit), history_(backend) {}

  Result<LogIndex> run(const Bytes& signing_key) {
    if (!file_.has(etcd_file::kKeys) || !file_.has(etcd_file::kMeta)) {
      return Error{Errc::kInvalid,
                   "it is a file of bbolt without etcd's buckets; use `etcdctl snapshot save`"};
    }
    Status done = read(etcd_file::kMeta, &Import::take_meta);
    if (done && is_of_later_etcd_) {
      return Error{Errc::kInvalid,
                   "its storage version is later than 3.7; downgrade etcd, and save it again"};
    }
    if (done) done = read_accounts(signing_key);
    if (done) done = read(etcd_file::kLeases, &Import::take_lease);
    if (done) done = read(etcd_file::kKeys, &Import::take_change);
    while (done && !history_.finish_slice()) done = commit_();
    if (!done) return done.error();
    return LogIndex(std::max<std::uint64_t>(applied_, 1));
  }

 private:
  // Returns false for a record that etcd cannot have written.
  using Take = bool (Import::*)(BytesView key, BytesView value);

  Status read(BytesView bucket, Take take) {
    std::uint64_t count = 0;
    return file_.for_each(bucket, [&](BytesView key, BytesView value) -> Status {
      ++count;
      if (!(this->*take)(key, value)) {
        return bolt::damaged("record " + std::to_string(count) + " of the bucket " + Bytes(bucket) +
                             " is invalid, or follows a gap");
      }
      uncommitted_bytes_ += key.size() + value.size();
      if (uncommitted_bytes_ < kImportedBytesPerCommit) return {};
      uncommitted_bytes_ = 0;
      return commit_();
    });
  }

  static bool parse(BytesView bytes, google::protobuf::MessageLite& message) {
    return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  }
  static bool parse(BytesView bytes, std::uint64_t& number) {
    if (bytes.size() != sizeof number) return false;
    number = big_endian_at(bytes, 0);
    return number <= etcd_file::kNumberMax;
  }

  bool take_meta(BytesView key, BytesView value) {
    if (key == etcd_file::kAppliedIndex) return parse(value, applied_);
    if (key == etcd_file::kStorageVersion) {
      is_of_later_etcd_ = !value.empty() && !value.starts_with("3.5.") &&
                          !value.starts_with("3.6.") && !value.starts_with("3.7.");
    }
    // A compaction that etcd has only begun counts too, because it has removed some records.
    if (key != etcd_file::kFinishedCompaction && key != etcd_file::kScheduledCompaction)
      return true;
    const std::optional<mvcc::Position> at = etcd_file::decode_position(value);
    if (at) history_.compact(at->revision);
    return at.has_value();
  }

  bool take_lease(BytesView key, BytesView value) {
    etcd_file::Lease lease;
    if (!parse(value, lease) || lease.id() == 0 || lease.ttl() > kTtlMax ||
        key != big_endian(static_cast<std::uint64_t>(lease.id()))) {
      return false;
    }
    history_.grant(LeaseId(lease.id()), std::max<std::int64_t>(lease.ttl(), 1));
    return true;
  }

  bool take_change(BytesView key, BytesView value) {
    const auto at = etcd_file::decode_position(key.substr(0, etcd_file::kPositionBytes));
    etcdserverpb::KeyValue kv;
    if (!at || !parse(value, kv)) return false;
    // `etcdutl snapshot restore --bump-revision` adds an empty record, and compacts up to it.
    if (kv.key().empty()) return value.empty() && at->revision <= history_.revision();
    const BytesView suffix = key.substr(etcd_file::kPositionBytes);
    if (suffix == etcd_file::kDeleteSuffix) return history_.add(*at, kv.key(), std::nullopt);
    const mvcc::Version version{Revision(static_cast<std::uint64_t>(kv.create_revision())),
                                kv.version(), LeaseId(kv.lease()), kv.value()};
    return suffix.empty() && kv.mod_revision() == mvcc::number_of(at->revision) &&
           version.create_revision && version.create_revision <= at->revision && kv.version() > 0 &&
           std::cmp_less(kv.version(), etcd_file::kNumberMax) &&
           history_.add(*at, kv.key(), version);
  }

  Status read_accounts(const Bytes& signing_key) {
    Status done = read(etcd_file::kAuth, &Import::take_auth);
    if (done) done = read(etcd_file::kUsers, &Import::take_user);
    if (done) done = read(etcd_file::kRoles, &Import::take_role);
    if (has_accounts_) accounts_.key = signing_key;
    if (done) save_all_accounts(accounts_, backend_);
    return done;
  }

  bool take_auth(BytesView key, BytesView value) {
    if (key == etcd_file::kAuthRevision) return parse(value, accounts_.revision);
    has_accounts_ = value == "\1";
    return key == etcd_file::kAuthEnabled && (has_accounts_ || value == Bytes(1, '\0'));
  }

  bool take_user(BytesView name, BytesView value) {
    etcd_file::User user;
    if (!parse(value, user) || user.name() != name || !is_utf8(name) ||
        !std::all_of(user.roles().begin(), user.roles().end(), is_utf8)) {
      return false;
    }
    const bool has_password =
        !user.options().no_password() && access::is_password_hash(user.password());
    // As in etcd, a token from before the last change of the accounts is invalid.
    accounts_.users[user.name()] = {.password = has_password ? user.password() : Bytes(),
                                    .roles = {user.roles().begin(), user.roles().end()},
                                    .since = accounts_.revision};
    return true;
  }

  bool take_role(BytesView name, BytesView value) {
    etcd_file::Role role;
    if (!parse(value, role) || role.name() != name || !is_utf8(name)) return false;
    access::Accounts::Role& permissions = accounts_.roles[role.name()];
    for (const etcdserverpb::Permission& one : role.permissions()) {
      // etcd stores a permission of an unknown type, but it allows nothing there.
      if (etcdserverpb::Permission::Type_IsValid(one.permtype()))
        permissions.push_back(etcd::from_wire(one));
    }
    return true;
  }

  const bolt::Reader& file_;
  mvcc::Backend& backend_;
  const std::function<Status()>& commit_;
  mvcc::HistoryLoader history_;
  access::Accounts::State accounts_;
  bool has_accounts_ = false;
  bool is_of_later_etcd_ = false;
  std::uint64_t applied_ = 0;
  std::size_t uncommitted_bytes_ = 0;
};

}  // namespace

Result<LogIndex> import_records(const bolt::Reader& file, mvcc::Backend& backend,
                                const Bytes& signing_key, const std::function<Status()>& commit) {
  return Import(file, backend, commit).run(signing_key);
}

}  // namespace plumbline::etcd
