#include "scenarios/partition/audit.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/fiber/fiber.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/storage/states.h"

namespace plumbline::scenarios {
namespace {

using placement::quote;

constexpr const char* kOneOwner = "one owner of a key";
constexpr const char* kCover = "ranges cover all keys";
constexpr const char* kTimestamps = "rising timestamps";
constexpr const char* kAtomicCommit = "atomic commit";
constexpr const char* kExact = "exact snapshot";

// Written here once more, so that the verdict does not depend on the store's ranges.
bool lies_in(const Bytes& key, const Bytes& start, const Bytes& end) {
  return !(key < start) && (end.empty() || key < end);
}

std::string group_name(const mkv::Shape& shape) {
  return "group " + std::to_string(shape.group()) + " (" +
         placement::describe(placement::range_of(shape)) + ")";
}

}  // namespace

void PartitionAudit::fail(const char* property, std::string sentence) {
  if (!violation_) violation_ = Violation{.property = property, .sentence = std::move(sentence)};
}

// Without a log, a crash may take back what a replica has applied. Then the history decides alone.
void PartitionAudit::applied(LogIndex index, const mkv::GroupState& state,
                             const mkv::Command& command, const pipeline::Effects& effects) {
  const mkv::Shape& shape = state.shape();
  Seen& seen = groups_[shape.group()];
  if (index <= seen.applied) return;
  seen.applied = index;
  if (effects.change && placement::guarantee_of(shape.policy()).replicated)
    check_change(shape, *effects.change);
  const std::set<Bytes> before = seen.prepared;
  remember(state);
  for (const mkv::GroupState& child : effects.children) remember(child);
  if (effects.reshaped) return check_owner(shape);
  for (const Bytes& id : before) {
    if (!seen.prepared.contains(id))
      check_decision(id, id == command.txn().id() ? effects.reply.response().etag() : 0, shape);
  }
}

void PartitionAudit::remember(const mkv::GroupState& state) {
  Seen& seen = groups_[state.shape().group()];
  seen.shape = state.shape();
  seen.timestamp = state.timestamp();
  seen.prepared.clear();
  for (const mkv::Transaction& txn : state.ledger().prepared()) seen.prepared.insert(txn.id());
}

void PartitionAudit::check_owner(const mkv::Shape& shape) {
  for (const auto& [group, seen] : groups_) {
    const mkv::Shape& other = seen.shape;
    if (group == shape.group() || other.frozen_for() != 0 || shape.frozen_for() != 0) continue;
    if (lies_in(other.start(), shape.start(), shape.end()) ||
        lies_in(shape.start(), other.start(), other.end())) {
      fail(kOneOwner, group_name(shape) + " and " + group_name(other) + " both accept writes");
    }
  }
}

void PartitionAudit::check_change(const mkv::Shape& shape, const mkv::Change& change) {
  std::uint64_t before = groups_[shape.group()].timestamp;
  for (const mkv::Row& row : change.rows()) {
    if (!lies_in(row.key(), shape.start(), shape.end()) || shape.frozen_for() != 0) {
      fail(kOneOwner,
           group_name(shape) + " writes " + quote(row.key()) + ", which it does not serve");
    }
    auto& versions = versions_[row.key()];
    if (!versions.empty()) before = std::max(before, versions.rbegin()->first);
    versions[change.timestamp()] = row;
  }
  if (change.timestamp() > before) return;
  fail(kTimestamps, group_name(shape) + " gives the timestamp " +
                        std::to_string(change.timestamp()) + " after " + std::to_string(before));
}

void PartitionAudit::check_decision(const Bytes& id, std::uint64_t decision,
                                    const mkv::Shape& shape) {
  if (decisions_.emplace(id, decision).first->second == decision) return;
  fail(kAtomicCommit, group_name(shape) + (decision == 0 ? " aborts" : " commits") +
                          " a transaction that another participant has ended differently");
}

void PartitionAudit::check_registry(const placement::Registry& registry) {
  std::optional<Bytes> next = Bytes();
  std::set<std::uint64_t> ids;
  for (const auto& [start, one] : registry.placements()) {
    const mkv::Shape& shape = one.shape();
    if (next != shape.start())
      fail(kCover, "in the registry, " + group_name(shape) +
                       " does not begin where the group before it ends");
    if (shape.id() != 0 && !ids.insert(shape.id()).second)
      fail(kCover, "the registry has partition " + std::to_string(shape.id()) + " twice");
    next = shape.end().empty() ? std::nullopt : std::optional(shape.end());
  }
  if (next && !next->empty())
    fail(kCover, "the registry has no group for the keys from " + quote(*next));
}

std::string PartitionAudit::rows_at(const partition::Manifest& manifest) const {
  std::string lines;
  for (const auto& [key, versions] : versions_) {
    const auto later = versions.upper_bound(manifest.timestamp);
    if (!lies_in(key, manifest.start, manifest.end) || later == versions.begin()) continue;
    const mkv::Row& row = std::prev(later)->second;
    if (!row.absent()) lines += partition::to_line(row);
  }
  return lines;
}

void PartitionAudit::check_exports(Disk& disk) {
  const auto names = disk.list(Yield::never(), partition::kExportsFolder);
  if (!names) return;
  for (const std::string& name : *names) {
    const std::string folder = std::string(partition::kExportsFolder) + "/" + name + "/";
    const auto line = storage::read_file(disk, folder + partition::kManifestFile);
    const auto rows = storage::read_file(disk, folder + partition::kRowsFile);
    const auto manifest = partition::parse_manifest(line ? *line : "");
    if (!manifest || !rows || crc32c(*rows) != manifest->crc32c) {
      fail(kExact, folder + " is visible, but not complete");
    } else if (*rows != rows_at(*manifest)) {
      fail(kExact, folder + " differs from partition " + std::to_string(manifest->partition) +
                       " at position " + std::to_string(manifest->position));
    }
  }
}

}  // namespace plumbline::scenarios
