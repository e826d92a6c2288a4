// Hinted handoff. A hint only shortens the time for which an owner is stale.
//
// 1. When a write ends, its copy waits in memory for each owner that has not confirmed it.
// 2. After one interval without a confirmation, the copy is stored on this node's disk.
// 3. When the owner serves again, the copy is sent to it and removed.

#include "nodes/ring/hints.h"

#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {
namespace {

const trace::Probe kHintDelivered{"ring.hint_delivered", trace::Probe::Need::kOptional};

// The number of the call follows, in hexadecimal digits.
Bytes hint_prefix(NodeId owner) {
  Bytes prefix = kHintsBegin;
  append_number(prefix, owner.value);
  return prefix;
}

}  // namespace

void Hints::expect(std::uint64_t call, const std::vector<NodeId>& owners, const Entry& entry) {
  for (const NodeId owner : owners) {
    if (owner == world_.self) continue;
    // A hint is the whole copy with its version, so a late or repeated delivery does no harm.
    Bytes encoded = encode(entry);
    if (bytes_ + encoded.size() > options_.hint_bytes_max) return;
    bytes_ += encoded.size();
    expected_[{call, owner}] = {world_.clock.now() + options_.interval, std::move(encoded)};
  }
}

void Hints::confirm(std::uint64_t call, NodeId owner) {
  if (const auto found = expected_.extract({call, owner})) bytes_ -= found.mapped().entry.size();
}

void Hints::run(Yield& yield) {
  count_stored(yield);
  for (;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
    store_overdue(yield);
    std::erase_if(owners_, [&](NodeId owner) { return deliver(yield, owner); });
  }
}

void Hints::count_stored(Yield& yield) {
  for (Bytes from = kHintsBegin; from != kHintsEnd;) {
    const Page page = local_.scan(yield, from, kHintsEnd);
    for (const Row& row : page.rows) {
      owners_.insert(NodeId(number_at<std::uint32_t>(row.name, 1)));
      bytes_ += row.value->size();
    }
    from = page.until;
  }
}

void Hints::store_overdue(Yield& yield) {
  const Instant now = world_.clock.now();
  const auto has_overdue = [&] {
    return !expected_.empty() && expected_.begin()->second.due <= now;
  };
  while (has_overdue()) {
    std::vector<Row> rows;
    for (std::size_t bytes = 0; has_overdue() && bytes < local_.part_bytes();) {
      const auto first = expected_.extract(expected_.begin());
      const auto [call, owner] = first.key();
      if (local_.is_full()) {  // repair brings the write to its owner
        bytes_ -= first.mapped().entry.size();
        continue;
      }
      bytes += first.mapped().entry.size();
      rows.push_back({hint_prefix(owner) + hex16(call), std::move(first.mapped().entry)});
      owners_.insert(owner);
    }
    local_.write(yield, rows);
  }
}

// A hint that its owner refuses is too old, or its key has moved. It is removed as well.
bool Hints::deliver(Yield& yield, NodeId owner) {
  const bool is_member = local_.record().nodes().contains(owner);
  const Bytes end = hint_prefix(owner) + '~';
  for (Bytes from = hint_prefix(owner); from != end;) {
    // An owner that is being refilled refuses all writes, and the hints would be removed unused.
    if (is_member && !repair_.is_serving(owner)) return false;
    Page page = local_.scan(yield, from, end);
    if (is_member) {
      // Perhaps no owner has seen this version, so it is sent as a write, which the fence checks.
      Message request{.kind = Message::Kind::kWrite};
      for (const Row& row : page.rows) request.entries.push_back(local_.decode(yield, *row.value));
      marks::may_stall(yield, "ring.deliver_hints");
      if (!remote_.ask(yield, owner, request)) return false;
      world_.trace.reached(kHintDelivered);
    }
    for (Row& row : page.rows) bytes_ -= std::exchange(row.value, std::nullopt)->size();
    local_.write(yield, page.rows);
    from = page.until;
  }
  return true;
}

}  // namespace plumbline::ring
