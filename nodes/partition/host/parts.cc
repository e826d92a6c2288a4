#include "nodes/partition/host/parts.h"

#include <algorithm>
#include <optional>

#include "nodes/partition/host/image.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

GroupId group_of(const mkv::Record& record) { return GroupId(record.state().shape().group()); }

// A partition in memory may have lost writes with etags up to `reserved`. A client may still hold
// such an etag, and it must not match another value.
mkv::Record without_lost_etags(mkv::Record record) {
  mkv::GroupState& state = *record.mutable_state();
  state.set_timestamp(std::max(state.timestamp(), state.reserved()));
  return record;
}

// load_image() gives the rows the first number, and the binlog the next.
Bytes loaded_key_of(const mkv::Record& record) { return loaded_key(record.binlog() - 1); }
Span span_of_image(const mkv::Record& record) { return image_span(record.binlog() - 1); }

}  // namespace

Status Parts::open(Yield& yield) {
  if (Status opened = storage_.open(yield); !opened) return opened;
  const auto each_record = [&](char space, const auto& take) {
    return for_pages(yield, *storage_.view(), span_of_space(space),
                     [&](const auto& page) -> Status {
                       for (const auto& [key, stored] : page) {
                         mkv::Record record;
                         if (!record.ParseFromString(stored) || record.version() != kRecordVersion)
                           return Error{Errc::kInvalid,
                                        "the state was written by another version of this program"};
                         take(without_lost_etags(std::move(record)));
                       }
                       return {};
                     });
  };
  found_loaded_.clear();
  const Status found = each_record(
      kLoadedSpace, [this](mkv::Record record) { found_loaded_.push_back(std::move(record)); });
  if (!found) return found;
  return each_record(kRecordSpace, [this](mkv::Record record) { restore(std::move(record)); });
}

void Parts::restore(mkv::Record stored) {
  const auto record = std::make_shared<mkv::Record>(std::move(stored));
  const GroupId group = group_of(*record);
  const Part& part = *(all_[group] = std::make_shared<Part>(Part{.record = record}));
  if (part.has_ended()) {
    node_.hosted()->end(group, ReplicaId(record->ended()));
    return;
  }
  // The node may have crashed after it stored the record, and before the group had a log.
  if (!record->founders().empty()) start_group(*record, /*campaigns=*/false);
  ports_.on_change(part);
}

void Parts::keep_loaded(const mkv::Record& record) {
  mkv::Record stored = record;
  stored.set_version(kRecordVersion);
  storage_.keep(span_of_image(record));
  storage_.stage({{loaded_key_of(record), stored.SerializeAsString()}});
}

void Parts::drop_loaded(const mkv::Record& record) {
  storage_.stage({{loaded_key_of(record), std::nullopt}});
  storage_.drop(span_of_image(record));
}

void Parts::resume_loaded(GroupId group, LogIndex index) {
  const std::shared_ptr<Part> own = find(group);
  if (own != nullptr && own->record->applied() >= index.value) return;
  const auto found = std::ranges::find_if(found_loaded_, [&](const mkv::Record& one) {
    return group_of(one) == group && one.applied() == index.value;
  });
  if (found == found_loaded_.end()) return;
  replace_by_loaded(std::move(*found));
  found_loaded_.erase(found);
}

std::shared_ptr<Part> Parts::replace_by_loaded(mkv::Record record) {
  storage_.keep(span_of_image(record));
  storage_.stage({{loaded_key_of(record), std::nullopt}});
  return replace(std::move(record));
}

void Parts::drop_unused_snapshots() {
  for (const mkv::Record& record : std::exchange(found_loaded_, {})) drop_loaded(record);
}

std::shared_ptr<Part> Parts::find(GroupId group) const {
  const auto found = all_.find(group);
  return found == all_.end() || found->second->has_ended() ? nullptr : found->second;
}

const mkv::Replica* Parts::own_of(
    const google::protobuf::RepeatedPtrField<mkv::Replica>& replicas) const {
  for (const mkv::Replica& replica : replicas) {
    if (replica.member() == node_.options().self.value) return &replica;
  }
  return nullptr;
}

bool Parts::has_group(GroupId group) const { return node_.hosted()->has(group); }

bool Parts::leads(GroupId group) const {
  const replica::Group* const own = node_.group(group);
  return own != nullptr && own->core() != nullptr && own->core()->leading() != nullptr;
}

void Parts::begin(mkv::Record record, bool campaigns) {
  const mkv::Replica* const own = own_of(record.founders());
  if (own == nullptr || !node_.hosted()->may_begin(group_of(record), ReplicaId(own->id())))
    return drop_data(record);
  // After `plumbd recover`, the state of the parent still has the identity of the former store.
  const raft::GroupIdentity identity = node_.group(node_.options().group)->identity();
  if (identity) record.mutable_state()->set_identity(identity.value);
  record.set_applied(replica::kBirthIndex.value);
  record.set_binlog(storage_.make_number());
  start_group(*replace(std::move(record))->record, campaigns);
}

void Parts::start_group(const mkv::Record& record, bool campaigns) {
  replica::Birth birth{.group = group_of(record),
                       .members = {},
                       .identity = raft::GroupIdentity(record.state().identity()),
                       .campaigns = campaigns};
  for (const mkv::Replica& one : record.founders())
    birth.members.push_back({ReplicaId(one.id()), NodeId(one.node())});
  node_.hosted()->begin(birth);
}

void Parts::update(Part& part, mkv::Record record) {
  record.set_version(kRecordVersion);
  storage_.stage({{record_key(group_of(record)), record.SerializeAsString()}});
  const auto before = std::exchange(part.record, std::make_shared<mkv::Record>(std::move(record)));
  const mkv::Ledger& ledger = part.state().ledger();
  const bool is_reshaped =
      before == nullptr || before->state().shape().version() != part.shape().version();
  if (is_reshaped || !ledger.prepared().empty() || !ledger.committed().empty())
    ports_.on_change(part);
}

std::shared_ptr<Part> Parts::replace(mkv::Record record) {
  erase_ended(group_of(record));
  std::shared_ptr<Part>& part = all_[group_of(record)];
  if (part == nullptr) {
    part = std::make_shared<Part>();
  } else {
    drop_data(*part->record);
  }
  update(*part, std::move(record));
  return part;
}

void Parts::end(GroupId group) {
  if (const replica::Group* const running = node_.group(group)) end(group, running->options().self);
}

void Parts::dissolve(GroupId group) { end(group, replica::kAllReplicas); }

void Parts::end(GroupId group, ReplicaId up_to) {
  if (const std::shared_ptr<Part> part = find(group)) {
    mkv::Record record = *part->record;
    record.set_ended(up_to.value);
    // The data of a dissolved group belongs to its successor now, and must not become garbage.
    if (up_to == replica::kAllReplicas) {
      record.clear_extents();
      record.clear_binlog();
      record.clear_merged();
    }
    update(*part, std::move(record));
    part->changed.notify();
  }
  node_.hosted()->end(group, up_to);
}

void Parts::erase_ended(GroupId group) {
  const auto found = all_.find(group);
  if (found == all_.end() || !found->second->has_ended()) return;
  drop_data(*found->second->record);
  storage_.stage({{record_key(group), std::nullopt}});
  all_.erase(found);
}

void Parts::drop_data(const mkv::Record& record) {
  for (const mkv::Extent& extent : record.extents()) storage_.drop(span_of(extent));
  if (record.binlog() != 0) storage_.drop(span_of(record.binlog()));
  for (const mkv::Record::Binlog& one : record.merged()) storage_.drop(span_of(one.number()));
}

}  // namespace plumbline::partition
