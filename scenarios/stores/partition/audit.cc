#include "scenarios/stores/partition/audit.h"

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "nodes/base/crc32c.h"
#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/storage/states.h"

namespace plumbline::scenarios {
namespace {

using placement::quote;
using reference::group_name;
using reference::lies_in;

constexpr const char* kOneOwner = "one owner of a key";
constexpr const char* kCover = "ranges cover all keys";
constexpr const char* kTimestamps = "rising timestamps";
constexpr const char* kAtomicCommit = "atomic commit";
constexpr const char* kExact = "exact snapshot";

// Whether a restore of the lines would write these rows.
bool encodes(const std::string& lines, const std::vector<const mkv::Row*>& rows) {
  std::istringstream text(lines);
  auto next = rows.begin();
  for (std::string line; std::getline(text, line); ++next) {
    const Result<mkv::Row> row = partition::parse_row(line);
    if (!row || next == rows.end() || !reference::are_equal(*row, **next)) return false;
  }
  return next == rows.end();
}

// A restore skips the lines of a binlog that the snapshot has, takes the next ones, and stops at a
// gap or a merge.
bool continues(partition::Manifest reached, const reference::Frame* group) {
  constexpr std::uint64_t kLines = 8;
  if (group == nullptr) return true;
  const std::uint64_t first = reached.position;
  for (const auto& [position, change] : *group->changes) {
    if (position < first || position > first + kLines) continue;
    const Bytes end = change.has_end() && position > first ? change.end() : reached.end;
    const bool grows = !reached.end.empty() && (end.empty() || end > reached.end);
    const bool must_stop = grows || position > reached.position + 1;
    const auto taken =
        partition::continue_with(reached, partition::to_line(reached.partition, change));
    if (must_stop || !taken) return must_stop && !taken;
    const auto& rows = (position > first ? change : mkv::Change::default_instance()).rows();
    if (reached.end != end || reached.position != position ||
        !std::equal(rows.begin(), rows.end(), taken->rows().begin(), taken->rows().end(),
                    reference::are_equal))
      return false;
  }
  return true;
}

}  // namespace

void PartitionAudit::fail(const char* property, std::string sentence) {
  if (!violation_) violation_ = Violation{.property = property, .sentence = std::move(sentence)};
}

// Without a log, a crash may take back what a replica has applied. Then the history decides alone.
void PartitionAudit::applied(LogIndex index, const mkv::GroupState& state,
                             const mkv::Command& command, const pipeline::Effects& effects) {
  if (!index) return;
  const mkv::Shape& shape = state.shape();
  Seen& seen = groups_[shape.group()];
  if (index <= seen.applied) return;
  seen.applied = index;
  if (effects.change && placement::guarantee_of(shape.policy()).replicated)
    check_change(shape, *effects.change);
  const std::set<Bytes> before = std::exchange(seen.prepared, {});
  remember(state);
  for (const mkv::GroupState& child : effects.children) remember(child);
  if (effects.reshaped) check_owner(shape);
  for (const Bytes& id : before) {
    if (!effects.reshaped && !seen.prepared.contains(id))
      check_decision(id, id == command.txn().id() ? effects.reply.response().etag() : 0, shape);
  }
  check_order(seen, command);
  binlogs_.apply(state, command, effects);
  if (has_logs_ && !violation_) model_.apply(index, state, command, effects);
}

// The slow stage puts "NODE NUMBER" into the field `function` of writes that call no function.
void PartitionAudit::check_order(Seen& seen, const mkv::Command& command) {
  for (const mkv::Operation& one : command.operations()) {
    if (one.kind() == mkv::Operation::GET) continue;
    const std::size_t space = one.function().find(' ');
    if (space == std::string::npos) return;
    const std::uint64_t number =
        parse_number<std::uint64_t>(one.function().substr(space + 1)).value_or(0);
    if (std::exchange(seen.arrivals[one.function().substr(0, space)], number) >= number)
      fail("stages keep the order", group_name(seen.shape) + " logs a write after a later one");
    return;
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
    if (replaced_.contains(group)) continue;
    if (lies_in(other.start(), shape) || lies_in(shape.start(), other)) {
      fail(kOneOwner, group_name(shape) + " and " + group_name(other) + " both accept writes");
    }
  }
}

void PartitionAudit::check_change(const mkv::Shape& shape, const mkv::Change& change) {
  std::uint64_t before = groups_[shape.group()].timestamp;
  for (const mkv::Row& row : change.rows()) {
    if (!lies_in(row.key(), shape) || shape.frozen_for() != 0) {
      fail(kOneOwner,
           group_name(shape) + " writes " + quote(row.key()) + ", which it does not serve");
    }
    before = std::max(before, std::exchange(timestamps_[row.key()], change.timestamp()));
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
  for (const mkv::Job& job : registry.state().jobs()) {
    if (job.step().kind() != mkv::Step::PROMOTE) continue;
    // A lost replica may have applied a split or a merge that the registry has never recorded.
    const mkv::Shape& next = job.step().others(0);
    for (const auto& [group, seen] : groups_) {
      if (group < next.group() &&
          (lies_in(next.start(), seen.shape) || lies_in(seen.shape.start(), next)))
        replaced_.insert(group);
    }
    model_.expect_promotion(job.step());
  }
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

void PartitionAudit::check_purged(const mkv::RmPartRequest& range, reference::Tick since) {
  for (reference::Tick tick = since; tick <= model_.now(); ++tick) {
    if (model_.rows().visible(range.start(), range.end(), tick).empty()) return;
  }
  fail("purged rows are gone",
       "a purge of " + placement::describe(placement::range_of(range)) + " has left rows");
}

void PartitionAudit::expect_export(const std::string& name, const mkv::Position& position,
                                   reference::Tick since) {
  exports_[name] = {position, since};
}

// A manifest has no version, so any shape with its id and range may be the one.
bool PartitionAudit::is_exact(const partition::Manifest& manifest, const std::string& lines) const {
  return std::any_of(model_.shapes().begin(), model_.shapes().end(), [&](const auto& shape) {
    return shape->id() == manifest.partition && shape->start() == manifest.start &&
           shape->end() == manifest.end &&
           encodes(lines, model_.rows().stored(*shape, manifest.timestamp)) &&
           continues(manifest, model_.find_group(*shape));
  });
}

bool PartitionAudit::is_as_promised(const std::string& name,
                                    const partition::Manifest& manifest) const {
  if (!exports_.contains(name)) return true;
  const auto& [position, since] = exports_.at(name);
  const auto is_included = [&](const mkv::Row* row) {
    return model_.rows().stored_at(*row) <= manifest.timestamp;
  };
  const auto committed = model_.rows().visible(manifest.start, manifest.end, since);
  return position.position() == manifest.position && position.timestamp() == manifest.timestamp &&
         std::all_of(committed.begin(), committed.end(), is_included);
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
    } else if (!is_as_promised(name, *manifest)) {
      fail(kExact, folder + " lacks an earlier commit, or is not at the position of its answer");
    } else if (has_logs_ && !is_exact(*manifest, *rows)) {
      fail(kExact, folder + " differs from partition " + std::to_string(manifest->partition) +
                       " at position " + std::to_string(manifest->position));
    }
  }
}

}  // namespace plumbline::scenarios
