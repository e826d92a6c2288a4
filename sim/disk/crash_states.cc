#include "sim/disk/crash_states.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <optional>
#include <set>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/disk/journal.h"

namespace plumbline::sim {
namespace {

// What a program could read of a file before the loss of power.
struct Cached {
  std::shared_ptr<Inode> file;
  std::string path;
  std::uint64_t size;
  std::vector<std::pair<std::uint64_t, std::shared_ptr<const Page>>> unsynced_pages;
};

// The undoing of a cut replaces the pages from `uncut` on.
Cached cached_of(const DiskState& disk, const std::shared_ptr<Inode>& file, std::uint64_t uncut) {
  Cached cached{file, "", file->size(), {}};
  const Inode::Pages& pages = file->pages();
  for (const std::uint64_t number : file->unsettled_pages()) {
    const auto& slot = pages.at(number);
    if (number < uncut && (slot.dirty | slot.lost) != 0)
      cached.unsynced_pages.emplace_back(number, slot.cached);
  }
  for (auto one = pages.lower_bound(uncut); one != pages.end(); ++one)
    cached.unsynced_pages.emplace_back(one->first, one->second.cached);
  if (file->is_dirty() || !cached.unsynced_pages.empty() || (uncut != UINT64_MAX && !pages.empty()))
    cached.path = disk.path_of(*file);
  return cached;
}

// Lost bytes in neighbouring sectors are one range, also if some bytes between them are equal.
void add_lost_bytes(const Cached& before, std::vector<Losses::Bytes>& all) {
  if (before.path.empty()) return;
  const std::size_t first = all.size();
  const auto add = [&](std::uint64_t from, std::uint64_t to) {
    if (all.size() > first && from / kSectorBytes <= (all.back().to - 1) / kSectorBytes + 1) {
      all.back().to = to;
    } else {
      all.push_back({before.path, from, to});
    }
  };
  const std::uint64_t kept = std::min(before.size, before.file->size());
  for (const auto& [number, page] : before.unsynced_pages) {
    const std::uint64_t start = number * kPageBytes;
    Page now{};
    before.file->read(start, now);
    if (page != nullptr && now == *page) continue;
    for (std::uint64_t at = start; at < std::min(kept, start + kPageBytes); ++at) {
      if (now[at - start] != (page != nullptr ? (*page)[at - start] : 0)) add(at, at + 1);
    }
  }
  if (kept < before.size) add(kept, before.size);
}

// The fates of one file's sectors under the rules of Linux. No sector is torn. And a page gets or
// loses its block in one commit of the journal, which follows a flush of the device. So the first
// write to a block survives whole or not at all, and so does a hole that is punched. The first
// sector of such a change decides for all.
class LinuxFates {
 public:
  LinuxFates(const Journal& journal, const Inode& file, std::uint64_t size, CrashChoices& choices)
      : journal_(journal), file_(file), size_(size), choices_(choices) {}

  SectorFate operator()(std::uint64_t sector, std::uint32_t versions) {
    if (page_ != sector / kSectorsPerPage) choose_page(sector / kSectorsPerPage);
    const std::uint32_t age = ages_.at(sector % kSectorsPerPage);
    return age < versions ? SectorFate{SectorFate::Kind::kNew, age} : SectorFate{};
  }

 private:
  void choose_page(std::uint64_t page) {
    page_ = page;
    const auto& slot = file_.pages().at(page);
    const std::uint64_t start = page * kSectorsPerPage;
    std::array<std::uint32_t, kSectorsPerPage> versions{};
    for (std::uint64_t i = 0; i < kSectorsPerPage; ++i) {
      versions[i] = slot.count_versions(start + i);
      const SectorFate fate = versions[i] > 0
                                  ? choices_.choose_fate(file_, size_, start + i, versions[i])
                                  : SectorFate{};
      ages_[i] = fate.kind == SectorFate::Kind::kOld ? versions[i] : fate.version;
    }
    if (journal_.is_punched(file_, page)) {
      const bool is_punched = ages_[0] == 0;
      for (std::uint32_t& age : ages_) age = is_punched ? 0 : std::max(age, 1U);
    }
    const std::uint8_t first = slot.durable == nullptr ? journal_.first_sectors(file_, page) : 0;
    const auto leader = static_cast<std::uint64_t>(std::countr_zero(first));
    if (first == 0 || (start + leader) * kSectorBytes >= size_) return;
    if (ages_[leader] == versions[leader]) {
      ages_ = versions;
      return;
    }
    for (std::uint64_t i = 0; i < kSectorsPerPage; ++i) {
      if ((first >> i & 1) != 0) ages_[i] = std::min(ages_[i], versions[i] - 1);
    }
  }

  const Journal& journal_;
  const Inode& file_;
  std::uint64_t size_;
  CrashChoices& choices_;
  std::optional<std::uint64_t> page_;
  // For each sector of that page: its SectorFate::version, or the number of its versions for kOld.
  std::array<std::uint32_t, kSectorsPerPage> ages_{};
};

// Makes its decisions like an odometer: each round takes the next combination.
class AllChoices final : public CrashChoices {
 public:
  std::uint64_t count_surviving(std::uint64_t count) override { return choose(count + 1); }
  std::size_t choose_size(const Inode& /*file*/, const std::vector<std::uint64_t>& sizes) override {
    return choose(sizes.size());
  }
  bool survives(std::uint64_t /*change*/) override { return choose(2) != 0; }
  std::uint64_t choose_any_size(const Inode& file) override {
    const auto [least, greatest] = file.unsynced_sizes();
    const std::set<std::uint64_t> sizes = {least, greatest, file.size(), file.durable_size()};
    return *std::next(sizes.begin(), static_cast<std::ptrdiff_t>(choose(sizes.size())));
  }
  SectorFate choose_fate(const Inode& /*file*/, std::uint64_t size, std::uint64_t sector,
                         std::uint32_t versions) override {
    const auto version =
        sector * kSectorBytes < size ? static_cast<std::uint32_t>(choose(versions + 1)) : versions;
    return version == versions ? SectorFate{} : SectorFate{SectorFate::Kind::kNew, version};
  }

  // False after the last round.
  bool advance() {
    next_ = 0;
    while (!digits_.empty() && ++digits_.back().value == digits_.back().count) digits_.pop_back();
    return !digits_.empty();
  }

 private:
  struct Digit {
    std::uint64_t value;
    std::uint64_t count;
  };

  std::uint64_t choose(std::uint64_t count) {
    if (next_ == digits_.size()) digits_.push_back({0, count});
    PLUMB_ASSERT(digits_[next_].count == count, "equal decisions have led to different ones");
    return digits_[next_++].value;
  }

  std::vector<Digit> digits_;
  std::size_t next_ = 0;
};

}  // namespace

bool CrashChoices::name_survives(const NameChange& change) {
  return survives(combine(hash_name(change.removed), hash_name(change.added)));
}

Losses lose_unsynced(DiskState& disk, CrashChoices& choices) {
  Journal* const journal = disk.journal();
  std::optional<std::uint64_t> last;  // surviving change, if changes survive in their order
  if (journal != nullptr && journal->is_ordered()) {
    const std::vector<std::uint64_t> numbers = journal->pending_numbers(disk);
    const std::uint64_t count = choices.count_surviving(numbers.size());
    last = count < numbers.size() ? numbers[count] - 1 : UINT64_MAX;
  }
  std::vector<Cached> files;
  for (const auto& file : disk.files())
    files.push_back(
        cached_of(disk, file, last ? journal->first_page_cut(*file, *last) : UINT64_MAX));

  Losses losses;
  if (journal != nullptr) {
    const auto survives = [&](std::uint64_t number) {
      return last ? number <= *last : choices.survives(number);
    };
    for (const Journal::Change& change : journal->lose_changes(survives))
      (change.cut ? losses.truncations : losses.attributes).push_back(change.path);
  }
  for (const Cached& before : files) {
    Inode& file = *before.file;
    const auto sizes = last ? journal->possible_sizes(file, *last) : std::vector<std::uint64_t>();
    const std::uint64_t size =
        last ? sizes.at(choices.choose_size(file, sizes)) : choices.choose_any_size(file);
    const auto choose_any_fate = [&](std::uint64_t sector, std::uint32_t versions) {
      return choices.choose_fate(file, size, sector, versions);
    };
    if (last) {
      file.lose_power(LinuxFates(*journal, file, size, choices), size);
    } else {
      file.lose_power(choose_any_fate, size);
    }
    add_lost_bytes(before, losses.bytes);
  }
  disk.lose_names([&](const NameChange& change) {
    const bool survives = last ? change.number <= *last : choices.name_survives(change);
    if (!survives) losses.names.push_back(change);
    return survives;
  });
  if (journal != nullptr) journal->forget_files();
  return losses;
}

bool for_each_crash_state(const DiskState& disk, const std::function<bool(DiskState)>& visit) {
  AllChoices choices;
  const auto files = disk.files();
  for (bool has_more = true; has_more;) {
    DiskState left = disk.copy();
    // A copy has dropped what failed syncs have left in the cache, and with it their doubt.
    const auto copies = left.files();
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (files[i]->has_lost()) *copies[i] = *files[i];
    }
    lose_unsynced(left, choices);
    has_more = choices.advance();
    if (!visit(std::move(left))) return !has_more;
  }
  return true;
}

}  // namespace plumbline::sim
