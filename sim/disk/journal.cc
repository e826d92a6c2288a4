#include "sim/disk/journal.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::sim {
namespace {

std::uint64_t next_border(std::uint64_t offset) { return (offset / kPageBytes + 1) * kPageBytes; }

// A bit for each sector of the page that has a byte of [from, to). REQUIRES: one has.
std::uint8_t sectors_in(std::uint64_t page, std::uint64_t from, std::uint64_t to) {
  const std::uint64_t start = page * kPageBytes;
  const std::uint64_t first = (std::max(from, start) - start) / kSectorBytes;
  const std::uint64_t last = (std::min(to - start, kPageBytes) - 1) / kSectorBytes;
  return static_cast<std::uint8_t>((2U << last) - (1U << first));
}

}  // namespace

std::shared_ptr<Journal> Journal::copy(const std::function<void(Name&)>& detach) const {
  auto other = std::make_shared<Journal>(*this);
  for (Change& change : other->changes_) detach(change.file);
  for (auto& [id, file] : other->files_) detach(file.name);
  return other;
}

Journal::File& Journal::unsynced(const Name& file) {
  PLUMB_ASSERT(!file.is_directory());
  File& one = files_.try_emplace(file.file->id(), File{file}).first->second;
  one.is_written = false;
  return one;
}

void Journal::note_creation(const DiskState& disk, const Name& file) {
  unsynced(file).creation = disk.last_change() + 1;
}

void Journal::note_size(const DiskState& disk, const Name& file, std::uint64_t size) {
  auto& sizes = unsynced(file).sizes;
  if (!is_ordered() || (sizes.empty() && size <= file.file->durable_size())) return;
  const auto add = [&](std::uint64_t one) {
    const auto longer = sizes.lower_bound(one);
    sizes.emplace_hint(longer, one, longer != sizes.end() ? longer->second : disk.last_change());
  };
  // The write-back of a page lets the size on the disk grow to the end of that page.
  if (const std::uint64_t old = file.file->size(); old % kPageBytes != 0 && next_border(old) < size)
    add(next_border(old));
  add(size);
}

void Journal::note_write(const DiskState& disk, const Name& file, std::uint64_t from,
                         std::uint64_t to, bool is_mapped) {
  note_size(disk, file, to);
  if (!is_ordered()) return;
  const Inode::Pages& pages = file.file->pages();
  for (std::uint64_t page = from / kPageBytes; page * kPageBytes < to; ++page) {
    const auto found = pages.find(page);
    if (found != pages.end() && found->second.cached != nullptr) continue;
    // If a hole is not durable yet, the page may still have its old block.
    const bool is_hole = found == pages.end() || found->second.dirty == 0;
    const std::uint8_t sectors = is_hole && from < to ? sectors_in(page, from, to) : 0;
    if (!is_mapped) unsynced(file).new_pages.emplace(page, NewPage{disk.last_change(), sectors});
    const std::uint64_t end = (page + 1) * kPageBytes;
    if (end < std::max(to, file.file->size())) note_size(disk, file, end);
  }
}

void Journal::note_attributes(DiskState& disk, const Name& file, std::string path) {
  changes_.push_back({disk.next_change_++, file, std::move(path), *file.attributes, {}});
}

void Journal::cut(DiskState& disk, const Name& file, std::string path, std::uint64_t offset,
                  std::uint64_t size) {
  PLUMB_ASSERT(is_ordered());
  File& one = unsynced(file);
  const std::uint64_t number = disk.next_change_++;
  const std::uint64_t first = (offset + kPageBytes - 1) / kPageBytes;
  Cut cut{size,
          first,
          file.file->replace_pages(first),
          one.sizes,
          {one.new_pages.lower_bound(first), one.new_pages.end()}};
  one.new_pages.erase(one.new_pages.lower_bound(first), one.new_pages.end());
  one.sizes.erase(one.sizes.upper_bound(size), one.sizes.end());
  one.sizes.emplace(size, number);
  changes_.push_back({number, file, std::move(path), {}, std::move(cut)});
}

void Journal::note_failure(const Name& file, const Inode::SyncPoint& point) {
  File& one = unsynced(file);
  one.failed_size = FailedSize{size_after_commit(*file.file)};
  const Inode::Pages& pages = file.file->pages();
  for (const auto& [number, slot] : pages) {
    if (slot.dirty != 0) one.failed_size->written = (number + 1) * kPageBytes;
  }
  for (const Inode::SyncPoint::Covered& covered : point.pages) {
    // ext4 can make a block readable although its write has failed.
    if (one.new_pages.contains(covered.page)) one.new_pages.at(covered.page).sectors = 0;
    // A write during the sync has made the whole page dirty again.
    if (is_ordered() && pages.contains(covered.page) && pages.at(covered.page).dirty != 0)
      file.file->dirty_lost(covered.page * kPageBytes, (covered.page + 1) * kPageBytes);
  }
}

void Journal::note_resize(const Name& file) {
  if (!files_.contains(file.file->id())) return;
  unsynced(file).failed_size.reset();
  unsynced(file).direct_pages.clear();
  unsynced(file).punched_pages.clear();
}

void Journal::note_punch(const DiskState& disk, const Name& file, std::uint64_t from,
                         std::uint64_t to) {
  note_size(disk, file, to);
  forget_direct_writes(file, from, to);
  const Inode::Pages& pages = file.file->pages();
  for (auto page = pages.lower_bound((from + kPageBytes - 1) / kPageBytes);
       page != pages.end() && (page->first + 1) * kPageBytes <= to; ++page) {
    if (page->second.cached != nullptr) unsynced(file).punched_pages.insert(page->first);
  }
}

void Journal::forget_direct_writes(const Name& file, std::uint64_t from, std::uint64_t to) {
  auto& pages = unsynced(file).direct_pages;
  pages.erase(pages.lower_bound(from / kPageBytes), pages.upper_bound((to - 1) / kPageBytes));
}

void Journal::finish_write(const Name& file, std::uint64_t from, std::uint64_t to, WriteMode mode) {
  File& one = unsynced(file);
  Inode& inode = *file.file;
  const bool is_direct = mode == WriteMode::kDirect;
  if (one.failed_size) {
    const std::uint64_t end = is_direct ? to : next_border(to - 1);
    one.failed_size->written = std::max(one.failed_size->written, end);
  }
  if (!is_ordered()) return;
  if (!is_direct) {
    forget_direct_writes(file, from, to);
    return inode.dirty_lost(from, to);  // Linux writes whole pages
  }
  // Any other write is readable only after a commit of the journal.
  if (to > inode.durable_size() || last_cut_of(inode) != 0) return;
  ++direct_writes_;
  for (auto page = inode.pages().lower_bound(from / kPageBytes);
       page != inode.pages().end() && page->first * kPageBytes < to; ++page) {
    if (page->second.durable == nullptr || one.new_pages.contains(page->first)) continue;
    DirectPage& direct = one.direct_pages[page->first];
    direct.sectors |= sectors_in(page->first, from, to);
    direct.last_write = direct_writes_;
  }
}

void Journal::flush_device(std::uint64_t count) {
  if (count == 0) return;
  for (auto& [id, one] : files_) {
    for (auto next = one.direct_pages.begin(); next != one.direct_pages.end();) {
      const auto page = next++;
      if (page->second.last_write > count) continue;
      one.name.file->save_sectors(page->first, page->second.sectors);
      one.direct_pages.erase(page);
    }
  }
}

Inode::SyncPoint Journal::begin_sync(Inode& file, std::uint64_t from, std::uint64_t to) {
  const bool is_whole = from == 0 && to >= file.size();
  Inode::SyncPoint point = is_whole ? file.begin_sync() : file.begin_sync(from, to);
  const auto found = files_.find(file.id());
  if (found != files_.end() && found->second.failed_size) {
    auto& [promised, written] = *found->second.failed_size;
    const std::uint64_t end = point.pages.empty() ? 0 : (point.pages.back().page + 1) * kPageBytes;
    promised = point.size = std::min(point.size, std::max(promised, std::min({end, to, written})));
  }
  if (is_ordered()) point.size = std::max(point.size, size_after_commit(file));
  return point;
}

const Journal::Change* Journal::find_last_cut(const Inode& file) const {
  const auto last = std::find_if(changes_.rbegin(), changes_.rend(), [&](const Change& change) {
    return change.cut && change.file.file.get() == &file;
  });
  return last != changes_.rend() ? &*last : nullptr;
}

std::uint64_t Journal::last_cut_of(const Inode& file) const {
  const Change* const last = find_last_cut(file);
  return last != nullptr ? last->number : 0;
}

std::uint64_t Journal::first_page_cut(const Inode& file, std::uint64_t last) const {
  std::uint64_t first = UINT64_MAX;
  for (const Change& change : changes_) {
    if (change.cut && change.number > last && change.file.file.get() == &file)
      first = std::min(first, change.cut->first_page);
  }
  return first;
}

std::uint64_t Journal::size_after_commit(const Inode& file) const {
  const Change* const last = find_last_cut(file);
  return last != nullptr ? last->cut->size : file.durable_size();
}

// Linux allocates blocks and sets the size at some time after the write. It may have done so at
// once, so a sync is certain to commit only the changes before the write.
std::uint64_t Journal::needed_for_data(const Inode& file, const Inode::SyncPoint& point) const {
  std::uint64_t last = last_cut_of(file);
  if (!files_.contains(file.id())) return last;
  const File& one = files_.at(file.id());
  last = std::max(last, one.creation);
  if (const auto size = one.sizes.lower_bound(point.size); size != one.sizes.end())
    last = point.size > size_after_commit(file) ? std::max(last, size->second) : last;
  for (const Inode::SyncPoint::Covered& covered : point.pages) {
    if (one.new_pages.contains(covered.page))
      last = std::max(last, one.new_pages.at(covered.page).after);
  }
  return last;
}

std::uint64_t Journal::last_change_of(const DiskState& disk, const Name& file,
                                      const std::string& path) const {
  std::uint64_t last = 0;
  for (const Change& change : changes_) {
    if (change.file.attributes == file.attributes) last = change.number;
  }
  const auto is_entry = [&](const std::string& name) {
    return file.is_directory() && !name.empty() && DiskState::parent_of(name) == path;
  };
  const auto note_last_in = [&](const std::vector<NameChange>& changes) {
    for (const NameChange& change : changes) {
      const bool is_own =
          file.attributes != nullptr && change.meaning.attributes == file.attributes;
      if (is_own || is_entry(change.removed) || is_entry(change.added))
        last = std::max(last, change.number);
    }
  };
  if (file.is_directory()) {
    note_last_in(disk.pending_with_present_paths());
  } else {
    note_last_in(disk.pending_);
  }
  return last;
}

bool Journal::has_pending(const DiskState& disk, std::uint64_t last) const {
  return (!changes_.empty() && changes_.front().number <= last) ||
         (!disk.pending_.empty() && disk.pending_.front().number <= last);
}

void Journal::apply(const Change& change) {
  if (change.cut) change.file.file->set_durable_size(change.cut->size);
}

void Journal::commit(DiskState& disk, std::uint64_t last) {
  for (; !changes_.empty() && changes_.front().number <= last; changes_.pop_front())
    apply(changes_.front());
  auto end = disk.pending_.begin();
  for (; end != disk.pending_.end() && end->number <= last; ++end)
    DiskState::apply(disk.durable_names_, *end);
  disk.pending_.erase(disk.pending_.begin(), end);
}

void Journal::commit_attributes(const Name& file, std::uint64_t last) {
  PLUMB_ASSERT(!is_ordered());
  std::erase_if(changes_, [&](const Change& change) {
    return change.file.attributes == file.attributes && change.number <= last;
  });
}

void Journal::note_sync(const Inode& file, const Inode::SyncPoint& point) {
  const auto found = files_.find(file.id());
  if (found == files_.end() || last_cut_of(file) != 0) return;
  File& one = found->second;
  for (const Inode::SyncPoint::Covered& covered : point.pages) one.new_pages.erase(covered.page);
  one.sizes.erase(one.sizes.begin(), one.sizes.upper_bound(file.durable_size()));
  if (!file.is_dirty()) files_.erase(found);
}

bool Journal::has_unsynced_bytes() const {
  return std::ranges::any_of(files_, [](const auto& one) {
    return !one.second.is_written && one.second.name.file->is_dirty();
  });
}

std::size_t Journal::write_back(DiskState& disk, bool is_everything) {
  commit(disk, is_everything ? disk.last_change() : last_at_write_back_);
  last_at_write_back_ = disk.last_change();
  std::size_t count = 0;
  for (auto next = files_.begin(); next != files_.end();) {
    const auto one = next++;
    if (one->second.is_written) continue;
    if (!std::exchange(one->second.is_old, true) && !is_everything) continue;
    Inode& file = *one->second.name.file;
    count += file.is_dirty() ? 1 : 0;
    const Inode::SyncPoint point = begin_sync(file);
    commit(disk, needed_for_data(file, point));
    file.finish_sync(point);
    one->second.new_pages.clear();
    one->second.is_old = false;
    one->second.is_written = true;
    if (!file.is_dirty()) files_.erase(one);
  }
  return count;
}

bool Journal::is_empty(const DiskState& disk) const {
  return std::ranges::all_of(files_, [](const auto& one) { return one.second.is_written; }) &&
         !has_pending(disk, UINT64_MAX);
}

std::uint64_t Journal::count_entries() const {
  std::uint64_t count = changes_.size();
  for (const auto& [id, file] : files_) count += 1 + file.sizes.size() + file.new_pages.size();
  return count;
}

std::vector<std::uint64_t> Journal::pending_numbers(const DiskState& disk) const {
  std::vector<std::uint64_t> numbers;
  for (const Change& change : changes_) numbers.push_back(change.number);
  for (const NameChange& change : disk.pending_) numbers.push_back(change.number);
  std::ranges::sort(numbers);
  return numbers;
}

std::vector<Journal::Change> Journal::lose_changes(
    const std::function<bool(std::uint64_t number)>& survives) {
  std::vector<Change> kept, lost;
  for (Change& change : std::exchange(changes_, {}))
    (survives(change.number) ? kept : lost).push_back(std::move(change));
  for (auto newest = lost.rbegin(); newest != lost.rend(); ++newest) {
    Change& change = *newest;
    if (change.attributes_before) *change.file.attributes = *change.attributes_before;
    if (!change.cut) continue;
    change.file.file->replace_pages(change.cut->first_page, std::move(change.cut->pages));
    File& one = unsynced(change.file);
    one.sizes = std::move(change.cut->sizes);
    one.new_pages.erase(one.new_pages.lower_bound(change.cut->first_page), one.new_pages.end());
    one.new_pages.merge(change.cut->new_pages);
  }
  for (const Change& change : kept) apply(change);
  return lost;
}

std::vector<std::uint64_t> Journal::possible_sizes(const Inode& file, std::uint64_t last) const {
  PLUMB_ASSERT(is_ordered() && changes_.empty());
  std::vector<std::uint64_t> possible = {file.durable_size()};
  if (!files_.contains(file.id())) return possible;
  for (const auto& [size, after] : files_.at(file.id()).sizes) {
    if (size > file.durable_size() && after <= last) possible.push_back(size);
  }
  return possible;
}

std::uint8_t Journal::first_sectors(const Inode& file, std::uint64_t page) const {
  if (!files_.contains(file.id())) return 0;
  const NewPages& pages = files_.at(file.id()).new_pages;
  return pages.contains(page) ? pages.at(page).sectors : 0;
}

bool Journal::is_punched(const Inode& file, std::uint64_t page) const {
  const auto& slot = file.pages().at(page);
  return slot.cached == nullptr && slot.dirty == UINT8_MAX && files_.contains(file.id()) &&
         files_.at(file.id()).punched_pages.contains(page);
}

}  // namespace plumbline::sim
