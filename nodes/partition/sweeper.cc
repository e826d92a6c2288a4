#include "nodes/partition/sweeper.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/partition/host/reader.h"
#include "nodes/partition/pipeline/timestamps.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

const trace::Probe kSweptIdle{"partition.idle_rows_expired", trace::Probe::Need::kOptional};

constexpr Duration kSweepRound = seconds(1);
constexpr Duration kBetweenSweptPages = milliseconds(2);
constexpr std::size_t kSweptAtOnce = 1000;
// A partition whose writes disturb this many reads of a page erases its own rows.
constexpr int kDisturbedPagesMax = 3;
// Clients come first, unless the disk is full.
constexpr int kRestPerSweep = 50;

std::uint64_t first_extent_of(const Part& part) {
  return part.record->extents().empty() ? 0 : part.record->extents(0).number();
}

}  // namespace

void Sweeper::run(Yield& yield) {
  context_.parts->storage().use_reserve([this] {
    return std::make_shared<log::SpaceClaim>(context_.node.group(kRegistryGroup)->borrow_reserve());
  });
  for (;;) {
    context_.pause(yield, kSweepRound);
    std::erase_if(passes_,
                  [this](const auto& one) { return !context_.parts->has_group(one.first); });
    for (const GroupId group : context_.node.hosted()->running()) visit(yield, group);
    // The disk may fill up long after rows were erased, and then no write or flush follows.
    context_.parts->storage().free_space([this] { return context_.node.is_full(); });
  }
}

void Sweeper::visit(Yield& yield, GroupId group) {
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (part == nullptr || !part->state().has_expiry()) return;
  Pass& last = passes_.try_emplace(group, Pass{.next = context_.world.clock.now()}).first->second;
  if (context_.world.clock.now() < last.next && !context_.node.is_full()) return;
  if (context_.parts->leads(group) && placement::is_serving(part->shape()) &&
      last.first_expiry <= pipeline::time_in(part->state(), context_.time_of(group))) {
    mkv::Call empty_write;
    empty_write.set_group(group.value);
    router_.try_here(yield, empty_write, context_.after(context_.options.patience));
  }
  if (last.timestamp != part->state().timestamp() || last.extent != first_extent_of(*part))
    last = sweep(yield, *part);
}

Sweeper::Pass Sweeper::sweep(Yield& yield, Part& part) {
  Storage& storage = context_.parts->storage();
  const Instant began = context_.world.clock.now();
  Pass pass{.timestamp = part.state().timestamp(), .extent = first_extent_of(part), .next = began};
  int disturbed = 0;  // in a row
  for (Bytes from;; context_.pause(yield, kBetweenSweptPages)) {
    // The rows of a frozen source pass to the target of its merge.
    if (part.has_ended() || part.shape().frozen_for() != 0 || ++disturbed > kDisturbedPagesMax) {
      pass.timestamp = 0;
      break;
    }
    if (part.busy) continue;
    const std::shared_ptr<const mkv::Record> record = part.record;
    const auto rows = scan_rows(yield, *storage.view(), *record, {from, {}}, kSweptAtOnce);
    if (!rows) storage.halt(rows.error());
    // A batch may have written a key again since it was read here.
    if (!rows || part.busy || part.record != record) continue;
    disturbed = 0;
    if (rows->empty()) break;
    state_store::Writes erased;
    for (const mkv::Row& row : *rows) {
      if (pipeline::has_expired(row, record->state().timestamp())) {
        erased.try_emplace(row_key(*record, row.key()));
        part.written.add(row);
      } else if (row.expires() != 0) {
        pass.first_expiry = std::min(pass.first_expiry, row.expires());
      }
    }
    from = placement::key_after(rows->back().key());
    if (erased.empty()) continue;
    context_.world.trace.reached(kSweptIdle);
    storage.stage(std::move(erased));
    const Status committed = storage.commit(yield);
    if (!committed && committed.error().code != Errc::kNoSpace) storage.halt(committed.error());
    storage.free_space([this] { return context_.node.is_full(); });
    storage.wait_for_rewrite(yield);
  }
  pass.next = context_.after((context_.world.clock.now() - began) * kRestPerSweep);
  return pass;
}

}  // namespace plumbline::partition
