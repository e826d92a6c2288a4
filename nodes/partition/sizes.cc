#include "nodes/partition/sizes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"
#include "nodes/partition/host/reader.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

constexpr std::size_t kCountedAtOnce = 1000;
constexpr int kRoundsBetweenCounts = 8;
constexpr Duration kCountPauseMin = microseconds(100);
constexpr Duration kCountPauseMax = milliseconds(5);

// Finds the middle of rows in one pass. It keeps a key whenever the size has grown by about 3 %.
class MiddleFinder {
 public:
  // `offset` is the size of the rows before the key.
  void add(std::uint64_t offset, const Bytes& key) {
    if (offset - (marks_.empty() ? 0 : marks_.back().first) <= offset / kMarkShare) return;
    marks_.emplace_back(offset, key);
  }

  Bytes middle_of(std::uint64_t total) const {
    const auto larger_part = [total](const auto& mark) {
      return std::max(mark.first, total - mark.first);
    };
    return marks_.empty() ? Bytes() : std::ranges::min_element(marks_, {}, larger_part)->second;
  }

 private:
  static constexpr std::uint64_t kMarkShare = 32;
  std::vector<std::pair<std::uint64_t, Bytes>> marks_;
};

}  // namespace

mkv::Reply Sizes::report(const mkv::Call& call) {
  if (context_.node.has_forgotten()) return make_reply(mkv::Reply::EXHAUSTED);
  const Options& options = context_.options;
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  reply.set_member(context_.node.options().self.value);
  reply.set_zone(options.zone);
  if (!context_.node.is_full())
    reply.set_free_bytes(options.free_bytes ? options.free_bytes() : UINT64_MAX);
  reply.set_room(
      context_.node.hosted()->room_for_snapshot(context_.world.disk.free_bytes(Yield::never())));

  split_bytes_ = call.split_bytes();
  std::erase_if(sizes_, [&](const auto& one) { return !context_.parts->has_group(one.first); });
  due_.clear();
  for (const GroupId group : context_.node.hosted()->running()) {
    const std::shared_ptr<Part> part = context_.parts->find(group);
    if (part == nullptr || !context_.parts->leads(group)) continue;
    if (const auto urgency = describe(group, *part, *reply.add_led()))
      due_.emplace(*urgency, group);
  }
  if (!due_.empty() && !std::exchange(is_counting_, true))
    context_.world.tasks.spawn("count rows", [this](Yield& yield) { count_due(yield); });
  return reply;
}

std::optional<std::uint64_t> Sizes::describe(GroupId group, const Part& part, mkv::Led& led) const {
  led.set_group(group.value);
  led.set_term(context_.node.group(group)->core()->term().value);
  led.set_version(part.shape().version());
  led.set_position(part.state().position());
  const auto found = sizes_.find(group);
  // As a follower, the replica may have received its rows in a snapshot.
  if (found == sizes_.end() || found->second.version != led.version() ||
      (found->second.term != led.term() && found->second.position != led.position()))
    return split_bytes_ + part.written.bytes;

  const Size& size = found->second;
  const std::uint64_t bytes = part.written.bytes - size.written.bytes;
  const std::uint64_t rows = part.written.rows - size.written.rows;
  led.set_is_measured(true);
  led.set_is_fresh(bytes <= size.counted.bytes / planner::kStaleShare &&
                   rows <= size.counted.rows / planner::kStaleShare);
  led.set_bytes(size.counted.bytes);
  led.set_binlog_bytes(size.binlog_bytes);
  if (size.counted.bytes > split_bytes_) led.set_middle(size.middle);
  // Only a split is in a hurry.
  const std::uint64_t most = size.counted.bytes + bytes;
  const bool may_wait = most <= split_bytes_ && context_.world.clock.now() < size.next_count;
  return led.is_fresh() || may_wait ? std::nullopt : std::optional(most);
}

void Sizes::count_due(Yield& yield) {
  while (!due_.empty()) {
    const GroupId group = due_.extract(std::prev(due_.end())).mapped();
    if (std::optional<Size> size = count(yield, group)) sizes_[group] = std::move(*size);
  }
  is_counting_ = false;
}

std::optional<Sizes::Size> Sizes::count(Yield& yield, GroupId group) const {
  const std::shared_ptr<Part> part = context_.parts->find(group);
  mkv::Led led;
  if (part == nullptr || !context_.parts->leads(group) || !describe(group, *part, led))
    return std::nullopt;
  Size size{led.version(), led.term(), led.position(), part->written};
  Storage& storage = context_.parts->storage();
  MiddleFinder finder;
  // A count that chases new keys must end, so that the partition is split.
  for (Bytes from;
       std::min(size.counted.bytes, part->written.bytes - size.written.bytes) <= split_bytes_;) {
    const Instant began = context_.world.clock.now();
    const std::shared_ptr<const mkv::Record> record = part->record;
    const auto rows = scan_rows(yield, *storage.view(), *record, {from, {}}, kCountedAtOnce);
    if (!rows) storage.halt(rows.error());
    // Clients come first.
    context_.pause(yield,
                   std::clamp(context_.world.clock.now() - began, kCountPauseMin, kCountPauseMax));
    marks::may_stall(yield, "partition.rows_counted");
    if (!rows || part->has_ended() || part->shape().version() != size.version) return std::nullopt;
    if (rows->empty()) break;
    for (const mkv::Row& row : *rows) {
      finder.add(size.counted.bytes, row.key());
      size.counted.add(row);
    }
    from = placement::key_after(rows->back().key());
  }
  size.next_count = context_.after(context_.options.planner.round * kRoundsBetweenCounts);
  size.middle = finder.middle_of(size.counted.bytes);
  std::vector<Span> binlogs{span_of(part->record->binlog())};
  for (const auto& merged : part->record->merged()) binlogs.push_back(span_of(merged.number()));
  for (const Span& one : binlogs)
    size.binlog_bytes += storage.view()->estimate_bytes(yield, one.from, one.to);
  return size;
}

}  // namespace plumbline::partition
