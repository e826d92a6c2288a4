// etcd orders its records by revision, and the store orders them by key. The file also begins with
// its own size. So an export has three passes:
//
// 1. Read all records, and sort their names and sizes into etcd's order.
// 2. Lay out the file by these sizes.
// 3. Write it, and read each value when its turn comes.

#include "nodes/etcd/snapshot/export.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "network/etcd/snapshot.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/auth/account_records.h"
#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/snapshot/bolt_writer.h"
#include "nodes/etcd/snapshot/schema.h"
#include "nodes/etcd/snapshot/sorter.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/engine_backend.h"

namespace plumbline::etcd {
namespace {

struct ExportLimits {
  std::size_t sorted_bytes = 8 << 20;
  std::size_t step_bytes = 4 << 20;  // that one call of a worker handles
  std::size_t node_bytes = bolt::Writer::kNodeBytes;
};

// A record of the file, while it is sorted.
struct ExportItem {
  // The store's encoding of keys keeps their order whatever follows them.
  static Bytes encode(BytesView bucket, BytesView key, std::size_t value_bytes, BytesView source) {
    const auto& all = etcd_file::kBuckets;
    Bytes item(1, static_cast<char>(std::ranges::find(all, bucket) - all.begin()));
    item += mvcc::first_version_key(key);
    append_number(item, static_cast<std::uint32_t>(value_bytes));
    return item.append(source);
  }

  static ExportItem decode(BytesView item) {
    const std::size_t end = item.find(BytesView("\0\0", 2), 1) + 2;
    return {static_cast<std::size_t>(item.front()), mvcc::key_of_group(item.substr(1, end - 1)),
            number_at<std::uint32_t>(item, end), item.substr(end + sizeof(std::uint32_t))};
  }

  std::size_t bucket;
  Bytes key;
  std::size_t value_bytes;
  BytesView source;  // of a put: the client's key; otherwise the value
};

etcdserverpb::KeyValue exported_put(BytesView key, Revision revision,
                                    const mvcc::Version& version) {
  etcdserverpb::KeyValue message;
  message.set_key(Bytes(key));
  message.set_create_revision(mvcc::number_of(version.create_revision));
  message.set_mod_revision(mvcc::number_of(revision));
  message.set_version(version.version);
  message.set_value(Bytes(version.value));
  message.set_lease(version.lease.value);
  return message;
}

class Export final : public machine::Snapshot {
 public:
  Export(World& world, std::unique_ptr<storage::Snapshot> records, const std::string& scratch_path,
         ExportLimits limits)
      : records_(std::move(records)),
        backend_(*records_),
        limits_(limits),
        note_(etcd_file::note_of(world.clock.wall())),
        items_(world.disk, scratch_path, limits.sorted_bytes),
        writer_(limits.node_bytes) {}

  bool is_prepared() const { return bytes_ != 0; }
  // Takes one step of the first two passes.
  Status prepare() {
    if (!next_record_) return lay_out();
    if (next_record_->empty()) collect_state();
    collect_records();
    if (!records_->status()) return records_->status();
    return sorted_ && !next_record_ ? items_.rewind() : sorted_;
  }

  std::uint64_t bytes() const override { return bytes_; }
  Result<Bytes> read(Yield& /*yield*/, std::uint64_t /*offset*/, std::size_t most) override {
    if (output_.size() - sent_ < most) output_.erase(0, std::exchange(sent_, 0));
    while (output_.size() - sent_ < most && bucket_ < etcd_file::kBuckets.size()) {
      if (!items_.has_next()) {
        finish_file();
      } else if (const Status written = write_next(); !written) {
        return written.error();
      }
      output_ += writer_.take_pages();
    }
    Bytes piece = output_.substr(sent_, most);
    sent_ += piece.size();
    return piece;
  }

 private:
  void add_item(Bytes item) {
    if (sorted_) sorted_ = items_.add(std::move(item));
  }
  void add(BytesView bucket, BytesView key, BytesView value) {
    add_item(ExportItem::encode(bucket, key, value.size(), value));
  }

  void collect_state() {
    const mvcc::Store store(backend_);
    compacted_ = store.compacted();
    add(etcd_file::kMeta, etcd_file::kAppliedIndex,
        big_endian(DiskMachine::applied_in(backend_).value_or(LogIndex()).value));
    if (compacted_ >= 0) {
      const Bytes at =
          etcd_file::encode_position({Revision(static_cast<std::uint64_t>(compacted_))});
      add(etcd_file::kMeta, etcd_file::kFinishedCompaction, at);
      add(etcd_file::kMeta, etcd_file::kScheduledCompaction, at);
      // etcd's tools take the revision from the last record. A restore that has raised it leaves no
      // change there, so the file gets an empty record, as after `etcdutl --bump-revision`.
      if (compacted_ > 1 && mvcc::number_of(store.revision()) == compacted_ &&
          !mvcc::ChangeScan(backend_, {store.revision(), 0}).next()) {
        add(etcd_file::kKeys, at, {});
      }
    }
    collect_accounts(load_accounts(backend_));
  }

  void collect_accounts(const access::Accounts& accounts) {
    add(etcd_file::kAuth, etcd_file::kAuthEnabled, Bytes(1, accounts.enabled() ? '\1' : '\0'));
    add(etcd_file::kAuth, etcd_file::kAuthRevision, big_endian(accounts.state().revision));
    for (const auto& [name, user] : accounts.state().users) {
      etcd_file::User record;
      record.set_name(name);
      record.set_password(user.password);
      for (const std::string& role : user.roles) record.add_roles(role);
      record.mutable_options()->set_no_password(user.password.empty());
      add(etcd_file::kUsers, name, record.SerializeAsString());
    }
    for (const auto& [name, role] : accounts.state().roles) {
      etcd_file::Role record;
      record.set_name(name);
      for (const access::Permission& one : role) etcd::to_wire(one, *record.add_permissions());
      add(etcd_file::kRoles, name, record.SerializeAsString());
    }
  }

  void collect_records() {
    const std::unique_ptr<mvcc::Cursor> at = backend_.cursor();
    at->seek(std::max(mvcc::kLeases, BytesView(*next_record_)));
    for (std::size_t read = 0; at->valid() && read < limits_.step_bytes; at->next()) {
      const BytesView key = at->key();
      read += key.size() + at->value().size();
      if (key.starts_with(mvcc::kLeases)) collect_lease(key, at->value());
      if (key.starts_with(mvcc::kChanges)) collect_delete(key, at->value());
      if (key.starts_with(mvcc::kVersionRecords)) collect_put(key, at->value());
    }
    next_record_ = at->valid() ? std::optional<Bytes>(at->key()) : std::nullopt;
  }

  // Without its checkpoint, because the holder may renew the lease after the backup.
  void collect_lease(BytesView key, BytesView record) {
    etcd_file::Lease lease;
    lease.set_id(mvcc::lease_of(key).value);
    lease.set_ttl(number_at<std::int64_t>(record, 0));
    add(etcd_file::kLeases, big_endian(static_cast<std::uint64_t>(lease.id())),
        lease.SerializeAsString());
  }

  // From the changes, because a sweep removes the version of a delete in the compacted revision.
  void collect_delete(BytesView key, BytesView record) {
    const mvcc::Position at = mvcc::position_of_change(key);
    const mvcc::Change change = mvcc::decode_change(record);
    if (!change.deletes || mvcc::number_of(at.revision) < compacted_) return;
    add(etcd_file::kKeys, etcd_file::encode_position(at).append(etcd_file::kDeleteSuffix),
        exported_put(change.key, {}, {}).SerializeAsString());
  }

  // The versions of a key come newest first. One from before the compacted revision can be read
  // only if no other up to that revision has replaced it.
  void collect_put(BytesView key, BytesView record) {
    const mvcc::Position at = mvcc::position_of(key);
    const BytesView group = mvcc::group_of(key);
    const std::int64_t revision = mvcc::number_of(at.revision);
    if (revision < compacted_ && group == settled_group_) return;
    if (revision <= compacted_) settled_group_ = group;
    const std::optional<mvcc::Version> version = mvcc::decode_version(record);
    if (!version) return;
    const Bytes name = mvcc::key_of_group(group);
    add_item(ExportItem::encode(etcd_file::kKeys, etcd_file::encode_position(at),
                                exported_put(name, at.revision, *version).ByteSizeLong(), name));
  }

  Status lay_out() {
    for (std::size_t laid = 0; items_.has_next(); laid += writer_.take_pages().size()) {
      if (laid >= limits_.step_bytes) return {};
      if (Status written = write_next(); !written) return written;
    }
    output_ = finish_file();
    bytes_ = writer_.file_bytes();
    writer_ = bolt::Writer(limits_.node_bytes);
    bucket_ = 0;
    return items_.rewind();
  }

  Status write_next() {
    const Result<Bytes> encoded = items_.next();
    if (!encoded) return encoded.error();
    ExportItem item = ExportItem::decode(*encoded);
    Result<Bytes> value = is_prepared() ? value_of(item) : Bytes(item.value_bytes, '\0');
    if (!value) return value.error();
    end_buckets_before(item.bucket);
    writer_.add(std::move(item.key), std::move(*value));
    return {};
  }

  Result<Bytes> value_of(const ExportItem& item) const {
    const std::optional<mvcc::Position> at = etcd_file::decode_position(item.key);
    if (etcd_file::kBuckets[item.bucket] != etcd_file::kKeys || !at || item.source.empty())
      return Bytes(item.source);
    const Bytes record = backend_.get(mvcc::version_key(item.source, *at)).value_or(Bytes());
    if (const Status read = records_->status(); !read) return read.error();
    const std::optional<mvcc::Version> version = mvcc::decode_version(record);
    if (!version) return Error{Errc::kCorrupt, "a search misses a version that a scan has found"};
    return exported_put(item.source, at->revision, *version).SerializeAsString();
  }

  void end_buckets_before(std::size_t next) {
    while (bucket_ < next) writer_.end_bucket(etcd_file::kBuckets[bucket_++]);
  }

  // Returns the head of the file.
  Bytes finish_file() {
    end_buckets_before(etcd_file::kBuckets.size());
    return writer_.finish(note_);
  }

  const std::unique_ptr<storage::Snapshot> records_;
  EngineBackend backend_;
  const ExportLimits limits_;
  const Bytes note_;

  Sorter items_;
  Status sorted_;
  std::int64_t compacted_ = -1;
  std::optional<Bytes> next_record_ = Bytes();  // nothing after the first pass
  Bytes settled_group_;                         // whose older versions are compacted

  bolt::Writer writer_;
  std::size_t bucket_ = 0;
  std::uint64_t bytes_ = 0;
  Bytes output_;
  std::size_t sent_ = 0;  // of output_
};

}  // namespace

Result<std::unique_ptr<machine::Snapshot>> export_records(
    Yield& yield, World& world, std::unique_ptr<storage::Snapshot> records,
    const std::string& scratch_path, const std::function<bool()>& is_wanted) {
  const ExportLimits limits =
      marks::unusual("etcd.small_export_steps") ? ExportLimits{1000, 8000, 300} : ExportLimits();
  auto file = std::make_unique<Export>(world, std::move(records), scratch_path, limits);
  while (!file->is_prepared()) {
    Status done = Errc::kReset;
    if (is_wanted())
      world.workers.run_for_client(yield, ClientWork::kScan, {}, [&] { done = file->prepare(); });
    if (!done) return done.error();
  }
  return std::unique_ptr<machine::Snapshot>(std::move(file));
}

}  // namespace plumbline::etcd
