#include "nodes/partition/restore.h"

#include <algorithm>
#include <optional>
#include <set>

#include "nodes/partition/host/layout.h"
#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/host/storage.h"
#include "nodes/partition/pipeline/renewal.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/group_host.h"
#include "nodes/replica/replica.h"
#include "nodes/service/backup/archive.h"

namespace plumbline::partition {
namespace {

constexpr std::size_t kRestoredAtOnceBytes = 1 << 20;

// Makes each range of a backup a group that is about to begin, as after a split.
class Restorer {
 public:
  // Without `storage`, it only checks the file.
  Restorer(World& world, ReplicaId member, const Options& options, Storage* storage,
           raft::GroupIdentity identity = {})
      : world_(world), member_(member), options_(options), storage_(storage), identity_(identity) {
    registry_.set_version(kRegistryVersion);
    registry_.set_planner(options.has_planner ? mkv::ON : mkv::OFF);
  }

  Status read(machine::Snapshot& file) {
    const auto take = [this](BytesView key, BytesView value) {
      return key.empty() ? begin_range(value) : add_row(key, value);
    };
    if (const auto all = backup::read(Yield::never(), file, "partition", take); !all)
      return all.error();
    return has_last_range() ? Status() : backup::unknown_records();
  }
  const mkv::RegistryState& registry() const { return registry_; }
  std::uint64_t keys() const { return keys_; }
  // Before read(), which then copes with a clock that is behind. `checked` has read the same file.
  void compare_clock(const Restorer& checked) {
    if (const auto beyond = pipeline::timestamp_beyond(checked.newest_, time_)) {
      first_ = *beyond;
      saved_at_ = checked.newest_.timestamp();
    }
  }

 private:
  const mkv::Shape& shape() const { return record_.state().shape(); }
  bool has_last_range() const { return !groups_.empty() && shape().end().empty(); }

  Status begin_range(BytesView saved) {
    mkv::GroupState state;
    const bool is_next = state.ParseFromArray(saved.data(), static_cast<int>(saved.size())) &&
                         !has_last_range() && state.shape().start() == shape().end() &&
                         !placement::range_of(state.shape()).empty() &&
                         mkv::Policy_IsValid(state.shape().policy()) &&
                         state.shape().group() >= placement::kFirstGroup.value &&
                         groups_.insert(state.shape().group()).second;
    if (!is_next) return backup::unknown_records();
    if (const auto stages = pipeline::make_stages(state.shape(), options_.stage_kinds); !stages)
      return stages.error();
    if (state.timestamp() > newest_.timestamp()) newest_ = state;
    state.set_timestamp(std::max(state.timestamp(), first_));
    state.set_identity(identity_.value);
    pipeline::skip_binlog(state, time_);  // a backup has no binlog
    state.clear_merged();
    const mkv::Pin pin = state.keeps_range() ? mkv::CUT : mkv::FREE;
    state.clear_keeps_range();
    record_ = {};
    *record_.mutable_state() = std::move(state);
    *record_.add_founders() = place_range(pin);
    if (storage_ == nullptr) return {};
    record_.set_version(kRecordVersion);
    record_.set_applied(replica::kBirthIndex.value);
    record_.set_binlog(storage_->make_number());
    set_extent(record_, storage_->make_number());
    storage_->stage({{record_key(GroupId(shape().group())), record_.SerializeAsString()}});
    return {};
  }

  const mkv::Replica& place_range(mkv::Pin pin) {
    registry_.set_last_number(std::max(registry_.last_number(), shape().version()));
    registry_.set_last_group(std::max(registry_.last_group(), shape().group()));
    registry_.set_last_id(std::max(registry_.last_id(), shape().id()));
    registry_.set_last_replica(registry_.last_replica() + 1);
    mkv::Placement& placed = *registry_.add_placements();
    *placed.mutable_shape() = shape();
    placed.set_pin(pin);
    mkv::Replica& own = *placed.add_replicas();
    own.set_node(world_.self.value);
    own.set_member(member_.value);
    own.set_id(registry_.last_replica());
    return own;
  }

  // The jump to the first timestamp must not shorten the life of a row.
  Bytes after_jump(BytesView stored) const {
    const std::uint64_t expires = decode_row({}, stored, /*with_value=*/false).expires();
    const std::uint64_t from = saved_at_.value_or(time_);
    if (expires <= from || (!saved_at_ && expires > first_)) return Bytes(stored);
    mkv::Row row = decode_row({}, stored, /*with_value=*/true);
    row.set_expires(expires + first_ - from);
    return encode_row(row);
  }

  Status add_row(BytesView key, BytesView stored) {
    if (groups_.empty() || !placement::range_of(shape()).contains(key) ||
        stored.size() < empty_row_bytes_) {
      return backup::unknown_records();
    }
    ++keys_;
    if (storage_ == nullptr) return {};
    storage_->stage({{row_key(record_, key), after_jump(stored)}});
    staged_bytes_ += key.size() + stored.size();
    if (staged_bytes_ < kRestoredAtOnceBytes) return {};
    staged_bytes_ = 0;
    return storage_->commit(Yield::never());
  }

  World& world_;
  const ReplicaId member_;
  const Options& options_;
  Storage* const storage_;
  const raft::GroupIdentity identity_;
  const std::size_t empty_row_bytes_ = encode_row({}).size();
  const std::uint64_t time_ =
      std::max<std::int64_t>(0, world_.clock.wall().ns / microseconds(1).ns);
  mkv::RegistryState registry_;
  std::set<std::uint32_t> groups_;
  mkv::Record record_;      // of the range whose rows follow
  mkv::GroupState newest_;  // by its timestamp
  std::uint64_t first_ = pipeline::first_timestamp(time_);
  std::optional<std::uint64_t> saved_at_;  // of the backup, if the clock is far behind that
  std::size_t staged_bytes_ = 0;
  std::uint64_t keys_ = 0;
};

}  // namespace

Result<std::uint64_t> restore_store(World& world, const replica::ReplicaOptions& replica,
                                    const Options& options, machine::Snapshot& file) {
  Restorer checker(world, replica.self, options, nullptr);
  Status done = checker.read(file);
  if (!done) return done.error();
  const Result<raft::GroupIdentity> identity = replica::begin_restore(world, replica);
  if (!identity) return identity.error();
  Storage storage(world, options.make_store(world));
  Restorer restorer(world, replica.self, options, &storage, *identity);
  restorer.compare_clock(checker);
  done = storage.open(Yield::never());
  if (done) done = restorer.read(file);
  if (done) done = storage.flush(Yield::never());
  const auto registry = machine::copied(restorer.registry().SerializeAsString());
  if (done) done = replica::end_restore(world, replica, {LogIndex(1), *identity}, *registry);
  if (!done) return done.error();
  return restorer.keys();
}

}  // namespace plumbline::partition
