#include <algorithm>
#include <cstring>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/disk/disk_state.h"

namespace plumbline::sim {
namespace {

// How many overwritten contents of one unsynced sector are remembered.
constexpr std::size_t kVersionsMax = 7;
// A page of zeros for what was never written.
constexpr Page kZeros{};

std::uint64_t pages_for(std::uint64_t bytes) { return (bytes + kPageBytes - 1) / kPageBytes; }

std::uint8_t bit_of(std::uint64_t sector) {
  return static_cast<std::uint8_t>(1U << (sector % kSectorsPerPage));
}

const Page& content(const std::shared_ptr<const Page>& page) {
  return page == nullptr ? kZeros : *page;
}

const char* sector_of(const Page& page, std::uint64_t sector) {
  return page.data() + sector % kSectorsPerPage * kSectorBytes;
}

char* sector_of(Page& page, std::uint64_t sector) {
  return page.data() + sector % kSectorsPerPage * kSectorBytes;
}

}  // namespace

std::uint32_t Inode::Slot::count_versions(std::uint64_t sector) const {
  const auto older = std::ranges::count(overwritten, sector, &Version::sector);
  return static_cast<std::uint32_t>(older) + ((dirty & bit_of(sector)) != 0 ? 1 : 0);
}

Inode::Slot& Inode::slot_at(std::uint64_t page) {
  const auto [slot, is_new] = slots_.edit(page);
  if (is_new) slot.first_sync = sync_number_ + 1;
  return slot;
}

template <class Visit>
bool Inode::find_unsettled(std::uint64_t from, std::uint64_t to, Visit visit) const {
  for (auto chunk = slots_.chunks().lower_bound(Pages::first_key_of(from));
       chunk != slots_.chunks().end() && chunk->first < to; ++chunk) {
    const Pages::Entries& slots = chunk->second->entries;
    if (chunk->second->summary.is_settled) continue;
    std::size_t settled = 0;
    for (auto one = slots.lower_bound(from); one != slots.end() && one->first < to; ++one) {
      if (one->second.is_settled()) {
        ++settled;
      } else if (visit(one->first, one->second)) {
        return true;
      }
    }
    chunk->second->summary.is_settled = settled == slots.size();
  }
  return false;
}

template <class Change>
void Inode::change_slots(std::uint64_t from, std::uint64_t to, Change change) {
  for (auto one = slots_.lower_bound(from / kPageBytes);
       one != slots_.end() && one->first * kPageBytes < to;) {
    const std::uint64_t page = one->first;
    change(page, slot_at(page));
    one = slots_.lower_bound(page + 1);
  }
}

std::vector<std::uint64_t> Inode::unsettled_pages() const {
  std::vector<std::uint64_t> pages;
  find_unsettled(0, UINT64_MAX, [&](std::uint64_t page, const Slot&) {
    pages.push_back(page);
    return false;
  });
  return pages;
}

std::uint64_t Inode::hash_pages() const {
  std::uint64_t sum = 0;
  for (const auto& [first, chunk] : slots_.chunks()) {
    std::optional<std::uint64_t>& hash = chunk->summary.hash;
    if (!hash) {
      hash = 0;
      for (const auto& [page, slot] : chunk->entries) {
        if (slot.cached == nullptr || *slot.cached == kZeros) continue;
        *hash += combine(hash_bytes({slot.cached->data(), kPageBytes}), page);
      }
    }
    sum += *hash;
  }
  return sum;
}

std::uint64_t Inode::count_own_pages() const {
  std::uint64_t count = 0;
  for (const auto& [first, chunk] : slots_.chunks()) {
    if (chunk.use_count() > 1) continue;
    for (const auto& [page, slot] : chunk->entries) {
      const bool is_own = slot.cached.use_count() == (slot.cached == slot.durable ? 2 : 1);
      count += (is_own ? 1 : 0) + slot.overwritten.size() / kSectorsPerPage;
    }
  }
  for (const auto& [first, chunk] : before_.chunks())
    count += chunk.use_count() > 1 ? 0 : chunk->entries.size() / kSectorsPerPage;
  return count;
}

Page& Inode::writable(std::shared_ptr<Page>& page) {
  if (page == nullptr) {
    page = std::make_shared<Page>(kZeros);
  } else if (page.use_count() > 1) {
    page = std::make_shared<Page>(*page);
  }
  return *page;
}

template <class Which>
std::size_t Inode::read_from(std::uint64_t offset, std::span<char> into, std::uint64_t size,
                             Which which) const {
  if (offset >= size) return 0;
  const std::size_t count = std::min<std::uint64_t>(into.size(), size - offset);
  for (std::size_t done = 0; done < count;) {
    const std::uint64_t page = (offset + done) / kPageBytes;
    const std::uint64_t within = (offset + done) % kPageBytes;
    const std::size_t part = std::min<std::uint64_t>(kPageBytes - within, count - done);
    const auto slot = slots_.find(page);
    const Page& from = slot != slots_.end() ? content(which(slot->second)) : kZeros;
    // g++ would expand a memcpy of bounded size into a string instruction, which is slow to start.
    std::memmove(into.data() + done, from.data() + within, part);
    done += part;
  }
  return count;
}

std::size_t Inode::read(std::uint64_t offset, std::span<char> into) const {
  return read_from(offset, into, size_, [](const Slot& slot) -> auto& { return slot.cached; });
}

std::size_t Inode::read_durable(std::uint64_t offset, std::span<char> into) const {
  return read_from(offset, into, durable_size_,
                   [](const Slot& slot) -> auto& { return slot.durable; });
}

void Inode::note_overwritten(Slot& slot, std::uint64_t sector) {
  auto& versions = slot.overwritten;
  const auto is_own = [sector](const auto& version) { return version.sector == sector; };
  if (std::cmp_equal(std::ranges::count_if(versions, is_own), kVersionsMax))
    versions.erase(std::ranges::find_if(versions, is_own));
  Sector& before = versions.emplace_back(Version{sector, {}, sync_number_ + 1}).bytes;
  std::memcpy(before.data(), sector_of(content(slot.cached), sector), kSectorBytes);
}

// Almost every write is the first to its sector, which costs a look.
void Inode::note_before(const Slot& slot, std::uint64_t sector) {
  const std::shared_ptr<Page>& page = slot.cached;
  const bool zeros =
      page == nullptr || std::memcmp(sector_of(*page, sector), kZeros.data(), kSectorBytes) == 0;
  if (!zeros) {
    std::memcpy(before_.edit(sector).first.data(), sector_of(*page, sector), kSectorBytes);
  } else {
    before_.erase(sector);
  }
}

Sector Inode::before(std::uint64_t sector) const {
  const auto found = before_.find(sector);
  return found == before_.end() ? Sector{} : found->second;
}

bool Inode::differs_from_before(std::uint64_t sector) const {
  const auto slot = slots_.find(sector / kSectorsPerPage);
  const Page& now = slot != slots_.end() ? content(slot->second.cached) : kZeros;
  return std::memcmp(sector_of(now, sector), before(sector).data(), kSectorBytes) != 0;
}

void Inode::write_platter(std::uint64_t offset, BytesView bytes) {
  for (std::uint64_t done = 0; done < bytes.size();) {
    const std::uint64_t at = offset + done;
    const std::uint64_t part =
        std::min<std::uint64_t>(kSectorBytes - at % kSectorBytes, bytes.size() - done);
    Slot& slot = slot_at(at / kPageBytes);
    const bool clean = ((slot.dirty | slot.lost) & bit_of(at / kSectorBytes)) == 0;
    const bool shared = slot.cached == slot.durable;
    std::memcpy(writable(slot.durable).data() + at % kPageBytes, bytes.data() + done, part);
    if (clean && shared) {
      slot.cached = slot.durable;
    } else if (clean) {
      std::memcpy(writable(slot.cached).data() + at % kPageBytes, bytes.data() + done, part);
    }
    done += part;
  }
}

void Inode::write(std::uint64_t offset, BytesView bytes) {
  if (bytes.empty()) return;
  const std::uint64_t end = offset + bytes.size();
  reserve(end);
  dirty_from_ = std::min(dirty_from_, offset / kPageBytes);
  dirty_to_ = std::max(dirty_to_, pages_for(end));
  const Slot* previous = nullptr;
  for (std::uint64_t done = 0; done < bytes.size();) {
    const std::uint64_t at = offset + done, within = at % kPageBytes;
    const std::uint64_t part = std::min<std::uint64_t>(kPageBytes - within, bytes.size() - done);
    Slot& slot = slot_at(at / kPageBytes);
    for (std::uint64_t sector = at / kSectorBytes; sector * kSectorBytes < at + part; ++sector) {
      if ((slot.dirty & bit_of(sector)) != 0) note_overwritten(slot, sector);
      note_before(slot, sector);
      slot.dirty = static_cast<std::uint8_t>(slot.dirty | bit_of(sector));
      slot.lost = static_cast<std::uint8_t>(slot.lost & ~bit_of(sector));
    }
    // A log fills each new segment with zeros. Its pages share one copy until they are written.
    if (done >= kPageBytes &&
        bytes.substr(done, part) == bytes.substr(done - kPageBytes, kPageBytes)) {
      slot.cached = previous->cached;
    } else {
      std::memcpy(writable(slot.cached).data() + within, bytes.data() + done, part);
    }
    previous = &slot;
    done += part;
  }
  if (end > size_) note_size(end);
}

void Inode::clear(std::uint64_t from, std::uint64_t to) {
  if (from >= to) return;
  change_slots(from, to, [&](std::uint64_t page, Slot& slot) {
    const std::uint64_t at = std::max(from, page * kPageBytes);
    const std::uint64_t end = std::min(to, (page + 1) * kPageBytes);
    // To XFS, a new block whose write has failed has only zeros, so it writes none there.
    const bool is_in_doubt = slot.dirty == 0 && !slot.overwritten.empty();
    const std::uint8_t lost = is_in_doubt && slot.durable == nullptr ? slot.lost : 0;
    if (slot.cached != nullptr) write(at, BytesView(kZeros.data(), end - at));
    for (std::uint64_t i = 0; i < kSectorsPerPage && lost != 0; ++i) {
      if ((lost & slot.dirty & bit_of(i)) != 0) note_overwritten(slot, page * kSectorsPerPage + i);
    }
    slot.dirty = static_cast<std::uint8_t>(slot.dirty & ~lost);
    slot.lost |= lost;
    if (at % kPageBytes == 0 && (end - at == kPageBytes || end == size_)) slot.cached = {};
  });
}

Inode::Pages Inode::replace_pages(std::uint64_t first, Pages pages) {
  finished_sync_ = sync_number_ + 1;  // a sync in flight would bring the old size back
  if (!pages.empty()) {
    dirty_from_ = std::min(dirty_from_, pages.begin()->first);
    dirty_to_ = std::max(dirty_to_, pages.last_key() + 1);
  }
  return slots_.replace_from(first, std::move(pages));
}

void Inode::note_size(std::uint64_t size) {
  size_ = size;
  size_in_sync_ = std::min(size_in_sync_, size);
  least_size_ = std::min(least_size_, size);
  greatest_size_ = std::max(greatest_size_, size);
}

std::pair<std::uint64_t, std::uint64_t> Inode::unsynced_sizes() const {
  return {std::min(least_size_, durable_size_), std::max(greatest_size_, durable_size_)};
}

void Inode::reserve(std::uint64_t size) {
  reserved_pages_ = std::max(reserved_pages_, pages_for(size));
}

void Inode::resize(std::uint64_t size) {
  // What is cut off becomes zeros in the cache, so that growing again shows zeros; on the platter
  // it is as before.
  clear(size, size_);
  if (size < size_) reserved_pages_ = 0;
  note_size(size);
  reserve(size);
}

// What lies after the end of the file reads as zeros should the file grow again.
void Inode::cut_platter(std::uint64_t size) {
  durable_size_ = size;
  const auto last = slots_.find(size / kPageBytes);
  const std::uint64_t used = size % kPageBytes;
  if (used == 0 || last == slots_.end() || last->second.durable == nullptr) return;
  // A page that needs no change stays shared.
  if (std::memcmp(last->second.durable->data() + used, kZeros.data(), kPageBytes - used) == 0)
    return;
  std::memset(writable(slot_at(size / kPageBytes).durable).data() + used, 0, kPageBytes - used);
}

void Inode::resize_durably(std::uint64_t size) {
  // A sync in flight must still make its size durable.
  if (finished_sync_ < sync_number_) finish_sync(begin_sync());
  replace_pages(pages_for(size));
  cut_platter(size > size_ ? size : std::min(size, durable_size_));
  note_size(size);
  size_in_sync_ = durable_size_;
  least_size_ = greatest_size_ = size;
  // A hole at the end takes no space, unless the caller reserves it.
  reserved_pages_ = slots_.empty() ? 0 : slots_.last_key() + 1;
  const std::uint64_t used = size % kPageBytes;
  if (used == 0 || reserved_pages_ < pages_for(size)) return;
  std::memset(writable(slot_at(slots_.last_key()).cached).data() + used, 0, kPageBytes - used);
}

bool Inode::is_dirty() const {
  return size_ != durable_size_ ||
         find_unsettled(dirty_from_, dirty_to_,
                        [](std::uint64_t, const Slot& slot) { return slot.dirty != 0; });
}

Inode::SyncPoint Inode::begin_sync() {
  size_in_sync_ = size_;
  SyncPoint point = begin_sync(0, UINT64_MAX);
  dirty_from_ = point.pages.empty() ? UINT64_MAX : point.pages.front().page;
  dirty_to_ = point.pages.empty() ? 0 : point.pages.back().page + 1;
  return point;
}

Inode::SyncPoint Inode::begin_sync(std::uint64_t from, std::uint64_t to) {
  SyncPoint point;
  point.number = ++sync_number_;
  find_unsettled(std::max(dirty_from_, from / kPageBytes), dirty_to_,
                 [&](std::uint64_t page, const Slot& slot) {
                   if (page * kPageBytes >= to) return true;
                   if (slot.dirty != 0) point.pages.push_back({page, slot.dirty, slot.cached});
                   return false;
                 });
  const std::uint64_t end = point.pages.empty() ? 0 : (point.pages.back().page + 1) * kPageBytes;
  // It may finish after a sync that began earlier, and must not take back that one's size.
  point.size = size_in_sync_ = std::max(size_in_sync_, std::min({end, to, size_}));
  return point;
}

void Inode::make_durable(Slot& slot, std::uint8_t sectors,
                         const std::shared_ptr<const Page>& from) {
  if (from == slot.cached && slot.lost == 0 && (slot.dirty & ~sectors) == 0) {
    slot.durable = slot.cached;  // the rest of the page is equal already
    return;
  }
  Page& durable = writable(slot.durable);
  for (std::uint64_t sector = 0; sector < kSectorsPerPage; ++sector) {
    if ((sectors & bit_of(sector)) == 0) continue;
    std::memcpy(sector_of(durable, sector), sector_of(content(from), sector), kSectorBytes);
  }
}

// Sectors that were not written again since the sync began are clean now.
void Inode::settle(Slot& slot, const SyncPoint::Covered& covered) {
  for (std::uint64_t i = 0; i < kSectorsPerPage; ++i) {
    if ((covered.sectors & slot.dirty & bit_of(i)) == 0) continue;
    if (slot.cached != covered.content &&
        std::memcmp(sector_of(content(slot.cached), i), sector_of(content(covered.content), i),
                    kSectorBytes) != 0) {
      continue;
    }
    slot.dirty = static_cast<std::uint8_t>(slot.dirty & ~bit_of(i));
  }
  std::erase_if(slot.overwritten, [&](const Version& version) {
    const bool is_older =
        (covered.sectors & bit_of(version.sector)) != 0 && version.first_sync <= slot.first_sync;
    return is_older || ((slot.dirty | slot.lost) & bit_of(version.sector)) == 0;
  });
  if (slot.overwritten.empty()) slot.overwritten.shrink_to_fit();
}

// Null if the page has been cut off, or if a sync that began later has brought newer bytes.
Inode::Slot* Inode::take_turn(const SyncPoint& point, std::uint64_t page) {
  const auto found = slots_.find(page);
  if (found == slots_.end() || point.number < found->second.first_sync) return nullptr;
  Slot& slot = slot_at(page);
  slot.first_sync = point.number;
  return &slot;
}

void Inode::finish_size(const SyncPoint& point) {
  if (point.number < finished_sync_) return;
  finished_sync_ = point.number;
  durable_size_ = point.size;
  least_size_ = greatest_size_ = size_;
}

void Inode::finish_sync(const SyncPoint& point) {
  for (const SyncPoint::Covered& covered : point.pages) {
    Slot* const slot = take_turn(point, covered.page);
    if (slot == nullptr) continue;
    make_durable(*slot, covered.sectors, covered.content);
    settle(*slot, covered);
  }
  finish_size(point);
}

void Inode::fail_sync(const SyncPoint& point,
                      const std::function<bool(std::uint64_t sector)>& survives,
                      bool leaves_doubt) {
  for (const SyncPoint::Covered& covered : point.pages) {
    Slot* const slot = take_turn(point, covered.page);
    if (slot == nullptr) continue;
    std::uint8_t kept = 0;
    for (std::uint64_t i = 0; i < kSectorsPerPage; ++i) {
      if ((covered.sectors & bit_of(i)) == 0) continue;
      if (survives(covered.page * kSectorsPerPage + i))
        kept = static_cast<std::uint8_t>(kept | bit_of(i));
    }
    const std::uint8_t before = slot->dirty;
    const std::vector<Version> versions = slot->overwritten;
    if (kept != 0) make_durable(*slot, kept, covered.content);
    settle(*slot, covered);
    const std::uint8_t forgotten = static_cast<std::uint8_t>(before & ~slot->dirty & ~kept);
    slot->lost = static_cast<std::uint8_t>(slot->lost | forgotten);
    any_lost_ = any_lost_ || forgotten != 0;
    if (!leaves_doubt) continue;
    // The kernel may have written any version before the sync, or the device before its error.
    for (const Version& version : versions) {
      if ((forgotten & bit_of(version.sector)) != 0) slot->overwritten.push_back(version);
    }
    for (std::uint64_t i = 0; i < kSectorsPerPage; ++i) {
      if ((forgotten & bit_of(i)) != 0) note_overwritten(*slot, covered.page * kSectorsPerPage + i);
    }
  }
  if (!leaves_doubt) finish_size(point);
}

void Inode::dirty_lost(std::uint64_t from, std::uint64_t to) {
  if (!any_lost_) return;
  change_slots(from, to, [&](std::uint64_t page, Slot& slot) {
    slot.dirty = static_cast<std::uint8_t>(slot.dirty | std::exchange(slot.lost, 0));
    dirty_from_ = std::min(dirty_from_, page);
    dirty_to_ = std::max(dirty_to_, page + 1);
  });
}

void Inode::save_sectors(std::uint64_t page, std::uint8_t sectors) {
  PLUMB_ASSERT(slots_.contains(page));
  Slot& slot = slot_at(page);
  sectors &= slot.dirty;
  make_durable(slot, sectors, slot.cached);
  std::erase_if(slot.overwritten,
                [sectors](const Version& one) { return (sectors & bit_of(one.sector)) != 0; });
}

bool Inode::has_lost() const {
  return any_lost_ && find_unsettled(0, UINT64_MAX, [](std::uint64_t, const Slot& slot) {
           return slot.lost != 0;
         });
}

void Inode::evict_lost() {
  if (!std::exchange(any_lost_, false)) return;
  for (const std::uint64_t page : unsettled_pages()) {
    Slot& slot = slot_at(page);
    for (std::uint64_t i = 0; i < kSectorsPerPage && slot.lost != 0; ++i) {
      if ((slot.lost & bit_of(i)) == 0) continue;
      std::memcpy(sector_of(writable(slot.cached), i), sector_of(content(slot.durable), i),
                  kSectorBytes);
    }
    const std::uint8_t lost = std::exchange(slot.lost, 0);
    std::erase_if(slot.overwritten,
                  [lost](const Version& version) { return (lost & bit_of(version.sector)) != 0; });
  }
}

void Inode::apply(Slot& slot, std::uint64_t sector, const SectorFate& fate) {
  if (fate.kind == SectorFate::Kind::kOld) return;
  Sector bytes;
  std::memcpy(bytes.data(), sector_of(content(slot.cached), sector), kSectorBytes);
  std::uint32_t version = (slot.dirty & bit_of(sector)) != 0 ? 1 : 0;
  for (auto older = slot.overwritten.rbegin(); older != slot.overwritten.rend(); ++older) {
    if (older->sector == sector && version++ == fate.version) bytes = older->bytes;
  }
  const std::size_t count = fate.kind == SectorFate::Kind::kTorn ? fate.torn_bytes : kSectorBytes;
  std::memcpy(sector_of(writable(slot.durable), sector), bytes.data(), count);
}

void Inode::lose_power(
    const std::function<SectorFate(std::uint64_t sector, std::uint32_t versions)>& fate,
    std::uint64_t size) {
  replace_pages(pages_for(size));
  for (const std::uint64_t page : unsettled_pages()) {
    Slot& slot = slot_at(page);
    for (std::uint64_t i = 0; i < kSectorsPerPage && (slot.dirty | slot.lost) != 0; ++i) {
      const std::uint64_t sector = page * kSectorsPerPage + i;
      const std::uint32_t versions = slot.count_versions(sector);
      if (versions > 0) apply(slot, sector, fate(sector, versions));
    }
  }
  cut_platter(size);
  for (const std::uint64_t page : unsettled_pages()) {
    Slot& slot = slot_at(page);
    slot = {slot.durable, slot.durable};
  }
  size_ = durable_size_ = size_in_sync_ = least_size_ = greatest_size_ = size;
  reserved_pages_ = pages_for(size);
  any_lost_ = false;
}

std::vector<std::uint64_t> Inode::durable_sectors() const {
  std::vector<std::uint64_t> found;
  for (const auto& [page, slot] : slots_) {
    for (std::uint64_t i = 0; i < kSectorsPerPage && slot.durable != nullptr; ++i) {
      const std::uint64_t sector = page * kSectorsPerPage + i;
      if (sector * kSectorBytes < durable_size_) found.push_back(sector);
    }
  }
  return found;
}

void Inode::flip_durable_bit(std::uint64_t sector, std::uint32_t bit) {
  Slot& slot = slot_at(sector / kSectorsPerPage);
  const std::size_t at = sector % kSectorsPerPage * kSectorBytes + bit / 8;
  const auto flip = [&](std::shared_ptr<Page>& page) {
    char& byte = writable(page)[at];
    byte = static_cast<char>(byte ^ (1 << (bit % 8)));
  };
  // A clean sector may have left the cache: whoever reads it next gets it from the platter.
  const bool clean = ((slot.dirty | slot.lost) & bit_of(sector)) == 0;
  flip(slot.durable);
  if (clean && slot.cached != slot.durable) flip(slot.cached);
}

}  // namespace plumbline::sim
