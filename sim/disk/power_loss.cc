#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sim/disk/crash_states.h"
#include "sim/disk/disk.h"
#include "sim/disk/disk_records.h"
#include "sim/machine.h"
#include "sim/trace/trace_details.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kNameLost{"disk.name_lost",
                                "loses an unsynced change of a directory: -{a:name} +{b:name}"};
constexpr trace::Kind kBytesLost{"disk.bytes_lost",
                                 "loses {c} unsynced bytes of {a:name} at offset {b}"};
constexpr trace::Kind kTruncationLost{"disk.truncation_lost",
                                      "loses an unsynced change of the size of {a:name}"};
constexpr trace::Kind kAttributesLost{
    "disk.attributes_lost", "loses an unsynced change of the mode, owner or space of {a:name}"};
constexpr trace::Kind kBlockTorn{"disk.block_torn",
                                 "file {a:name}: synced sector {b} is lost with its block"};

// A power loss has a temper, so that runs see all of a group of writes survive, none of it, and any
// part of it.
enum class Temper : std::uint64_t {
  kNothingSurvives,
  kEverythingSurvives,
  kEachOnItsOwn,
  kCount = 4
};

constexpr Sector kZeroSector{};

class DrawnChoices final : public CrashChoices {
 public:
  DrawnChoices(Engine& engine, Machine& machine)
      : engine_(engine),
        machine_(machine),
        loss_(Key("disk").with(machine.id).with(machine.incarnation)),
        temper_(std::min(Temper::kEachOnItsOwn,
                         Temper{below(loss_.of("disk.temper"), std::uint64_t(Temper::kCount))})) {}

  std::uint64_t count_surviving(std::uint64_t count) override {
    return draw_prefix(loss_.of("disk.survive_name"), count);
  }

  std::size_t choose_size(const Inode& file, const std::vector<std::uint64_t>& sizes) override {
    return draw_prefix(loss_.with(file.key()).of("disk.survive_size"), sizes.size() - 1);
  }

  bool survives(std::uint64_t change) override {
    return draw_whole(loss_.with(change).with(attempts_.next(change)).of("disk.survive_name"));
  }

  std::uint64_t choose_any_size(const Inode& file) override {
    const auto [least, greatest] = file.unsynced_sizes();
    if (least == greatest) return least;
    const Key key = loss_.with(file.key());
    if (temper_ != Temper::kEachOnItsOwn || below(key.of("disk.survive_part"), 4) != 0)
      return draw_whole(key.of("disk.survive_size")) ? file.size() : file.durable_size();
    // Real file systems mostly stop at the border of a page.
    const std::uint64_t size = engine_.random.between(key.of("disk.part_size"), least, greatest);
    const bool is_at_border = below(key.of("disk.part_border"), 2) != 0;
    return is_at_border ? std::max(least, size - size % kPageBytes) : size;
  }

  SectorFate choose_fate(const Inode& file, std::uint64_t /*size*/, std::uint64_t sector,
                         std::uint32_t versions) override {
    if (temper_ == Temper::kNothingSurvives) return {SectorFate::Kind::kOld, 0, 0};
    const Key key = loss_.with(file.key()).with(sector);
    // The failed sync has already drawn what it loses, so few of those sectors are there after all.
    if ((file.pages().at(sector / kSectorsPerPage).lost >> sector % kSectorsPerPage & 1) != 0 &&
        (temper_ != Temper::kEachOnItsOwn || below(key.of("disk.survive_failed"), 4) != 0))
      return {};
    if (temper_ == Temper::kEverythingSurvives) return {SectorFate::Kind::kNew, 0, 0};
    if (engine_.options.disk.torn_block_ppm != 0) {
      written_[file.id()][sector / kSectorsPerPage].insert(sector);
    }
    SectorFate fate;
    const std::uint64_t how = below(key.of("disk.survive"), 5);
    if (how < 2) return fate;
    if (versions > 1) {
      fate.version = static_cast<std::uint32_t>(below(key.of("disk.survive_version"), versions));
    }
    fate.kind = how < 4 ? SectorFate::Kind::kNew : SectorFate::Kind::kTorn;
    if (fate.kind == SectorFate::Kind::kTorn) {
      fate.torn_bytes = static_cast<std::uint32_t>(
          engine_.random.between(key.of("disk.torn_bytes"), 1, kSectorBytes - 1));
    }
    return fate;
  }

  // The device had begun to write a block, and what follows the place that it had reached is lost.
  // Unsynced sectors there have met their fate; the others were written again with the same bytes.
  void tear_blocks(Inode& file) {
    const BytesView zeros(kZeroSector.data(), kZeroSector.size());
    for (const auto& [block, unsynced] : written_[file.id()]) {
      const Key key = loss_.with(file.key()).with(block);
      if (!engine_.random.chance(key.of("disk.torn_block"), engine_.options.disk.torn_block_ppm)) {
        continue;
      }
      const std::string path = machine_.disk.path_of(file);
      if (TraceDetails* details = engine_.trace.details(); details != nullptr && !path.empty()) {
        details->names[file.key()] = path;
      }
      const std::uint64_t reached = below(key.of("disk.torn_block_at"), kSectorsPerPage);
      for (std::uint64_t i = reached; i < kSectorsPerPage; ++i) {
        const std::uint64_t sector = block * kSectorsPerPage + i;
        const bool is_beyond_end = (sector + 1) * kSectorBytes > file.durable_size();
        if (unsynced.contains(sector) || is_beyond_end) continue;
        file.write_platter(sector * kSectorBytes, zeros);
        engine_.tell(machine_.id, machine_.incarnation, kBlockTorn, file.key(), sector);
        engine_.damages.push_back(
            {machine_.id, DamageKind::kTornBlock, key.hash(), path, sector, engine_.now});
      }
    }
  }

 private:
  using Blocks = std::map<std::uint64_t, std::set<std::uint64_t>>;  // their unsynced sectors

  std::uint64_t below(const Key& key, std::uint64_t bound) {
    return engine_.random.below(key, bound);
  }

  bool draw_whole(const Key& key) {
    if (temper_ != Temper::kEachOnItsOwn) return temper_ == Temper::kEverythingSurvives;
    return below(key, 2) != 0;
  }

  // How many of `count` changes survive, if they reach the disk in their order. Half of the mixed
  // losses keep all, because the loss of bytes shows only under their name and within their size.
  std::uint64_t draw_prefix(const Key& key, std::uint64_t count) {
    if (count == 0) return 0;
    if (temper_ == Temper::kEachOnItsOwn) return std::min(below(key, 2 * count), count);
    return temper_ == Temper::kEverythingSurvives ? count : 0;
  }

  Engine& engine_;
  Machine& machine_;
  Key loss_;
  Temper temper_;
  Attempts attempts_;
  std::map<std::uint64_t, Blocks> written_;  // by Inode::id()
};

// `names` are those before the loss.
void report_losses(Engine& engine, const Machine& machine, const Losses& losses,
                   const Writers& writers, const Names& names) {
  const auto tell = [&](const std::string& remark, const trace::Kind& kind, const std::string& path,
                        std::uint64_t b = 0, std::uint64_t c = 0) {
    engine.tell(machine.id, machine.incarnation, kind, engine.trace.name(path), b, c);
    if (!remark.empty()) engine.trace.details()->remarks[engine.trace.total() - 1] = remark;
  };
  for (const std::string& path : losses.truncations)
    tell(writers.describe_size(path), kTruncationLost, path);
  for (const std::string& path : losses.attributes) tell("", kAttributesLost, path);
  for (const auto& [path, from, to] : losses.bytes) {
    const auto name = names.find(path);
    const bool is_known = name != names.end() && !name->second.is_directory();
    tell(is_known ? writers.describe_bytes(name->second.file->id(), from, to) : "", kBytesLost,
         path, from, to - from);
  }
  for (const NameChange& change : losses.names) {
    tell(writers.describe_name(change.number), kNameLost, change.removed,
         engine.trace.name(change.added));
  }
}

}  // namespace

void lose_power(Engine& engine, Machine& machine) {
  // A node that is down can lose its power again; then nothing is left to decide.
  if (machine.disk_lost_in == machine.incarnation) return;
  machine.disk_lost_in = machine.incarnation;
  DrawnChoices choices(engine, machine);
  std::optional<CutDisk> cut = std::exchange(machine.cut_disk, {});
  TraceDetails* const details = engine.trace.details();
  const Writers writers = details ? std::exchange(details->writers[machine.id], {}) : Writers();
  const Names names = details ? machine.disk.names() : Names();
  if (cut) machine.disk = std::move(cut->left);
  const Losses losses = cut ? cut->losses : lose_unsynced(machine.disk, choices);
  for (const auto& file : machine.disk.files()) choices.tear_blocks(*file);
  report_losses(engine, machine, losses, writers, names);
}

void evict_by_chance(Engine& engine, Machine& machine) {
  const Key key = Key("disk.evict").with(machine.id).with(machine.incarnation);
  for (const auto& file : machine.disk.files()) {
    if (!file->has_lost() || engine.random.below(key.with(file->key()), 2) == 0) continue;
    file->evict_lost();
    engine.tell(machine.id, machine.incarnation, disk_records::kEvicted,
                engine.trace.name(machine.disk.path_of(*file)));
  }
}

}  // namespace plumbline::sim
