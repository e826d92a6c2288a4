#include "nodes/etcd/watch/event_pages.h"

#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/etcd/watch/events.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/fiber/wait_for_room.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kPageShared{"watch.page_shared", trace::Probe::Need::kOptional};

// Returns their size. `into` may be nullptr.
std::size_t write_events(const watch::Page& page, Bytes* into) {
  FieldWriter out{into};
  for (const watch::Event& event : page.events) {
    const std::size_t bytes = event.value.size() + event.previous.size();
    out.length(etcdserverpb::WatchResponse::kEventsFieldNumber, bytes);
    out.size += bytes;
    if (into != nullptr) into->append(event.value.view()).append(event.previous.view());
  }
  return out.size;
}

Bytes encode_events(const watch::Page& page) {
  Bytes bytes;
  bytes.reserve(write_events(page, nullptr));
  write_events(page, &bytes);
  return bytes;
}

SharedBytes hold(Bytes bytes, Room room) {
  if (room) room->resize(bytes.size());
  return std::make_shared<HeldBytes>(HeldBytes{std::move(bytes), std::move(room)});
}

}  // namespace

EventPages::Wanted EventPages::wanted_by(const watch::Reading& reading) {
  const auto& [keys, puts, deletes, previous] = reading.selection;
  return {keys.key, keys.end,     puts,          deletes,
          previous, reading.from, reading.until, reading.splits_revisions};
}

EventPages::Content EventPages::content_of(watch::Reading reading, watch::Position next,
                                           std::size_t bytes) {
  // These two only decide where a page ends.
  reading.until = {};
  reading.splits_revisions = false;
  return {wanted_by(reading), next, bytes};
}

SharedBytes EventPages::encode(const watch::Reading& reading, const watch::Page& page) {
  const std::size_t size = write_events(page, nullptr);
  if (size <= marks::limit("watch.shares_short_page", MemoryBudget::kBufferBytes, 0))
    return hold(encode_events(page), nullptr);
  Content content = content_of(reading, page.next, size);
  if (SharedBytes known = contents_.find(content)) return known;
  Room room = memory_of(world_)->try_take(MemoryUse::kAnswer, size);
  if (!room) return nullptr;
  SharedBytes bytes = hold(encode_events(page), std::move(room));
  contents_.put(std::move(content), bytes);
  return bytes;
}

EventPages::Page EventPages::find(const watch::Reading& reading) const {
  const auto extent = extents_.find(wanted_by(reading));
  if (!extent) return {};
  return {extent, contents_.find(content_of(reading, extent->next, extent->bytes))};
}

Result<EventPages::Page> EventPages::load(Yield& yield, const watch::Reading& reading, Room room) {
  turn_.pop(yield);
  Result<Page> page = find(reading);
  if (page->bytes) world_.trace.reached(kPageShared);
  if (!page->extent || (room && !page->bytes)) page = read_history(yield, reading, std::move(room));
  turn_.push({});
  world_.tasks.sleep_until(yield, world_.clock.now());  // others have their turn
  return page;
}

Result<EventPages::Page> EventPages::read_history(Yield& yield, const watch::Reading& reading,
                                                  Room room) {
  const auto extent = std::make_shared<Extent>();
  Bytes bytes;
  ChangeIndex index;
  const auto view = [&](const mvcc::Store& store, const mvcc::Backend& backend) {
    index = index_;
    const bool is_lost = mvcc::number_of(reading.from.revision) < store.compacted();
    const watch::Page page =
        is_lost ? watch::Page() : read_events(backend, store.compacted(), reading, index);
    bytes = encode_events(page);
    *extent = {
        .reading = reading, .events = page.events.size(), .bytes = bytes.size(), .next = page.next};
    if (!page.events.empty()) extent->last = page.events.back().revision;
    if (is_lost) extent->compacted = Revision(static_cast<std::uint64_t>(store.compacted()));
  };
  const Machine& machine = machine_of(group_);
  const bool is_long = reading.from.sub > 0;
  const Status shown =
      is_long ? show_on_worker(yield, world_, machine, view) : machine.show(yield, view);
  if (!shown) return shown.error();
  index_ = std::move(index);
  extents_.put(wanted_by(reading), extent);
  Content content = content_of(reading, extent->next, extent->bytes);
  if (SharedBytes known = contents_.find(content)) return Page{extent, std::move(known)};
  if (!room) room = memory_of(world_)->try_take(MemoryUse::kAnswer, bytes.size());
  if (!room) return Page{extent};
  Page page{extent, hold(std::move(bytes), std::move(room))};
  contents_.put(std::move(content), page.bytes);
  return page;
}

Result<EventPages::Page> EventPages::read(Yield& yield, const watch::Reading& reading) {
  Result<Page> page = load(yield, reading, nullptr);
  if (!page || page->bytes) return page;
  return load(yield, reading,
              wait_for_room(yield, world_, MemoryUse::kAnswer, page->extent->bytes));
}

Result<std::vector<EventPages::Page>> EventPages::read_response(Yield& yield,
                                                                watch::Reading reading) {
  const bool takes_fragments = std::exchange(reading.splits_revisions, true);
  Result<Page> page = read(yield, reading);
  if (!page) return page.error();
  reading.until = page->extent->last;
  std::vector<Page> pages{std::move(*page)};
  while (!takes_fragments && reading.until && pages.back().extent->next.revision == reading.until) {
    reading.from = pages.back().extent->next;
    marks::may_stall(yield, "watch.within_revision");
    page = load(yield, reading, nullptr);
    if (!page) return page.error();
    // The caller will wait for room for a page without bytes, and must hold no later one then.
    if (!pages.back().bytes || !has_spare_room(world_, 0) || marks::unusual("watch.page_dropped")) {
      page->bytes.reset();
    }
    pages.push_back(std::move(*page));
  }
  return pages;
}

}  // namespace plumbline::etcd
