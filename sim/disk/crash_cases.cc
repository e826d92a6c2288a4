#include "sim/disk/crash_cases.h"

#include <algorithm>
#include <bit>

#include "nodes/base/hash.h"
#include "sim/disk/journal.h"

namespace plumbline::sim {
namespace {

class FixedChoices final : public CrashChoices {
 public:
  FixedChoices(const CrashCase& lost, std::vector<std::uint64_t> pending)
      : lost_(lost), pending_(std::move(pending)) {}

  std::uint64_t count_surviving(std::uint64_t /*count*/) override {
    return std::ranges::lower_bound(pending_, lost_.changes_from) - pending_.begin();
  }
  std::size_t choose_size(const Inode& file, const std::vector<std::uint64_t>& sizes) override {
    const auto larger = std::upper_bound(sizes.begin() + 1, sizes.end(), loss_of(file).size_max);
    return larger - sizes.begin() - 1;
  }
  bool survives(std::uint64_t change) override {
    return change < lost_.changes_from || change >= lost_.changes_to;
  }
  bool name_survives(const NameChange& change) override { return survives(change.number); }
  std::uint64_t choose_any_size(const Inode& file) override {
    const std::uint64_t size_max = loss_of(file).size_max;
    if (size_max == 0) return file.durable_size();
    return std::min(file.size(), std::max(size_max, file.durable_size()));
  }
  SectorFate choose_fate(const Inode& file, std::uint64_t /*size*/, std::uint64_t sector,
                         std::uint32_t /*versions*/) override {
    const CrashCase::Bytes loss = loss_of(file);
    const bool is_lost = sector * kSectorBytes >= loss.from && sector * kSectorBytes < loss.to;
    return {is_lost ? SectorFate::Kind::kOld : SectorFate::Kind::kNew};
  }

 private:
  CrashCase::Bytes loss_of(const Inode& file) const {
    const auto found = std::ranges::find(lost_.files, file.id(), &CrashCase::Bytes::file);
    return found != lost_.files.end() ? *found : CrashCase::Bytes{file.id(), 0, 0, UINT64_MAX};
  }

  const CrashCase& lost_;
  std::vector<std::uint64_t> pending_;
};

// The newest come first, because earlier moments have had the older ones.
template <class T>
std::vector<T> choose_few(const std::vector<T>& all) {
  constexpr std::size_t kHalf = kCrashChoicesMax / 2;
  if (all.size() <= kCrashChoicesMax) return {all.rbegin(), all.rend()};
  std::vector<T> few(all.rbegin(), all.rbegin() + kHalf);
  for (std::size_t i = kHalf; i-- > 0;) few.push_back(all[(all.size() - kHalf) * i / kHalf]);
  return few;
}

std::vector<CrashCase::Bytes> list_losses_of(const Inode& file) {
  constexpr std::uint64_t kEnd = UINT64_MAX;
  const std::uint64_t id = file.id();
  std::vector<CrashCase::Bytes> losses = {{id}, {id, 0, kEnd, kEnd}};
  std::vector<std::uint64_t> pages;  // their offsets
  std::uint64_t first = kEnd;        // offsets of sectors
  std::uint64_t last = 0;
  for (const std::uint64_t number : file.unsettled_pages()) {
    const auto& slot = file.pages().at(number);
    if (slot.dirty == 0) continue;
    pages.push_back(number * kPageBytes);
    first = std::min(first, pages.back() + std::countr_zero(slot.dirty) * kSectorBytes);
    last = pages.back() + (std::bit_width(slot.dirty) - 1U) * kSectorBytes;
  }
  if (first >= last) return losses;
  for (const std::uint64_t page : choose_few(pages)) {
    losses.push_back({id, page, kEnd, page});
    losses.push_back({id, page, page + kPageBytes, kEnd});
  }
  losses.push_back({id, last, kEnd, kEnd});
  losses.push_back({id, 0, first + kSectorBytes, kEnd});
  losses.push_back({id, first + kSectorBytes, kEnd, kEnd});
  return losses;
}

}  // namespace

std::vector<CrashCase> list_crash_cases(const DiskState& disk) {
  std::vector<CrashCase> cases(1);
  const Journal* const journal = disk.journal();
  if (journal == nullptr) return cases;
  std::vector<const Inode*> dirty;
  std::vector<CrashCase::Bytes> all_bytes;
  for (const auto& file : disk.files()) {
    if (file->is_dirty()) dirty.push_back(file.get());
    // The undoing of a cut may bring unsynced pages back.
    if (file->is_dirty() || journal->last_cut_of(*file) != 0) all_bytes.push_back({file->id()});
  }
  for (const Inode* const file : choose_few(dirty)) {
    for (const CrashCase::Bytes& loss : list_losses_of(*file)) cases.push_back({.files = {loss}});
  }
  const std::vector<std::uint64_t> changes = choose_few(journal->pending_numbers(disk));
  for (const std::uint64_t number : changes) {
    if (!journal->is_ordered()) cases.push_back({number, number + 1});
    cases.push_back({number});
  }
  if (all_bytes.empty()) return cases;
  cases.push_back({.files = all_bytes});
  for (const std::uint64_t number : changes) cases.push_back({number, UINT64_MAX, all_bytes});
  return cases;
}

Losses lose_unsynced(DiskState& disk, const CrashCase& lost) {
  const Journal* const journal = disk.journal();
  FixedChoices choices(
      lost, journal != nullptr ? journal->pending_numbers(disk) : std::vector<std::uint64_t>());
  return lose_unsynced(disk, choices);
}

std::uint64_t hash_files(const DiskState& disk) {
  std::uint64_t hash = 0;
  for (const auto& [path, name] : disk.names()) {
    hash = combine(hash_bytes(path, hash), name.attributes ? name.attributes->mode : 0);
    if (name.is_directory()) continue;
    hash = combine(combine(hash, name.file->size()), name.file->hash_pages());
  }
  return hash;
}

}  // namespace plumbline::sim
