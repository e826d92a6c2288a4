#include <algorithm>
#include <map>
#include <set>

#include "nodes/base/hash.h"
#include "sim/disk.h"
#include "sim/machine.h"
#include "sim/trace_details.h"

namespace plumbline::sim {
namespace {

constexpr trace::Kind kSectorKept{
    "disk.sector_survives",
    "file {a:name}: unsynced sector {b} survives ({c} of 512 bytes, version {d})"};
constexpr trace::Kind kNameLost{"disk.name_lost",
                                "loses an unsynced change of a directory: -{a:name} +{b:name}"};
constexpr trace::Kind kBytesLost{"disk.bytes_lost",
                                 "loses {c} unsynced bytes of {a:name} at offset {b}"};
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

SectorFate draw_fate(Engine& engine, Temper temper, const Key& key, std::uint32_t versions) {
  if (temper == Temper::kNothingSurvives) return {SectorFate::Kind::kOld, 0, 0};
  if (temper == Temper::kEverythingSurvives) return {SectorFate::Kind::kNew, 0, 0};
  SectorFate fate;
  const std::uint64_t how = engine.random.below(key.of("disk.survive"), 5);
  if (how < 2) return fate;
  if (versions > 1) {
    fate.version =
        static_cast<std::uint32_t>(engine.random.below(key.of("disk.survive_version"), versions));
  }
  fate.kind = how < 4 ? SectorFate::Kind::kNew : SectorFate::Kind::kTorn;
  if (fate.kind == SectorFate::Kind::kTorn) {
    fate.torn_bytes = static_cast<std::uint32_t>(
        engine.random.between(key.of("disk.torn_bytes"), 1, kSectorBytes - 1));
  }
  return fate;
}

constexpr Sector kZeroSector{};
using Blocks = std::map<std::uint64_t, std::set<std::uint64_t>>;  // their unsynced sectors

// The device had begun to write a block, and what follows the place that it had reached is lost.
// Unsynced sectors there have met their fate; the others were written again with the same bytes.
void tear_blocks(Engine& engine, Machine& machine, Inode& file, const Key& of_file,
                 const Blocks& written) {
  const BytesView zeros(kZeroSector.data(), kZeroSector.size());
  for (const auto& [block, unsynced] : written) {
    const Key key = of_file.with(block);
    if (!engine.random.chance(key.of("disk.torn_block"), engine.options.disk.torn_block_ppm)) {
      continue;
    }
    const std::uint64_t reached =
        engine.random.below(key.of("disk.torn_block_at"), kSectorsPerPage);
    for (std::uint64_t i = reached; i < kSectorsPerPage; ++i) {
      const std::uint64_t sector = block * kSectorsPerPage + i;
      if (unsynced.contains(sector) || (sector + 1) * kSectorBytes > file.durable_size()) continue;
      file.write_platter(sector * kSectorBytes, zeros);
      engine.tell(machine.id, machine.incarnation, kBlockTorn, file.key(), sector);
      engine.damages.push_back({machine.id, DamageKind::kTornBlock, key.hash(),
                                machine.disk.path_of(file), sector, engine.now});
    }
  }
}

void lose_bytes(Engine& engine, Machine& machine, Inode& file, Temper temper) {
  const Key of_file = Key("disk").with(machine.id).with(machine.incarnation).with(file.key());
  if (TraceDetails* details = engine.trace.details()) {
    const std::string path = machine.disk.path_of(file);
    if (!path.empty()) details->names[file.key()] = path;
  }
  Blocks written;
  file.lose_power(
      [&](std::uint64_t sector, std::uint32_t versions) {
        if (engine.options.disk.torn_block_ppm != 0) {
          written[sector / kSectorsPerPage].insert(sector);
        }
        const SectorFate fate = draw_fate(engine, temper, of_file.with(sector), versions);
        if (fate.kind != SectorFate::Kind::kOld) {
          const bool torn = fate.kind == SectorFate::Kind::kTorn;
          engine.tell(machine.id, machine.incarnation, kSectorKept, file.key(), sector,
                      torn ? fate.torn_bytes : kSectorBytes, fate.version);
        }
        return fate;
      },
      [&] {
        if (temper != Temper::kEachOnItsOwn) return temper == Temper::kEverythingSurvives;
        return engine.random.below(of_file.of("disk.survive_size"), 2) != 0;
      });
  if (temper == Temper::kEachOnItsOwn) tear_blocks(engine, machine, file, of_file, written);
}

// How many of `count` changes survive, if they reach the disk in their order.
std::uint64_t draw_prefix(Engine& engine, Temper temper, const Key& key, std::uint64_t count) {
  if (temper == Temper::kEachOnItsOwn) return engine.random.below(key, count + 1);
  return temper == Temper::kEverythingSurvives ? count : 0;
}

// With a journal, a file grows by whole pages, and only after they are written. Each sector that
// was overwritten is old or new.
void lose_ordered_bytes(Engine& engine, Machine& machine, Inode& file, Temper temper) {
  if (!file.is_dirty()) return file.evict_lost();
  const Key of_file = Key("disk").with(machine.id).with(machine.incarnation).with(file.key());
  const std::uint64_t size = file.size(), synced = std::min(size, file.durable_size());
  const std::uint64_t first = synced / kPageBytes;
  const std::uint64_t pages =
      draw_prefix(engine, temper, of_file.of("disk.survive_size"), size / kPageBytes - first + 1);
  const std::uint64_t kept = std::clamp((first + pages) * kPageBytes, synced, size);
  std::map<std::uint64_t, std::uint64_t> lost;  // the end of each range by its start
  const auto lose = [&](std::uint64_t from, std::uint64_t to) {
    const bool continues = !lost.empty() && lost.rbegin()->second == from;
    if (from < to) (continues ? lost.rbegin()->second : lost[from]) = to;
  };
  const auto fate = [&](std::uint64_t sector, std::uint32_t) {
    const std::uint64_t end = std::min((sector + 1) * kSectorBytes, size);
    if (end > synced || draw_prefix(engine, temper, of_file.with(sector).of("disk.survive"), 1) > 0)
      return SectorFate{SectorFate::Kind::kNew};
    lose(sector * kSectorBytes, end);
    return SectorFate{SectorFate::Kind::kOld};
  };
  const std::uint64_t reserved = file.reserved();
  file.lose_power(fate, /*keep_size=*/[] { return true; });
  file.resize_durably(kept);
  file.reserve(reserved < size + kPageBytes ? std::min(reserved, kept) : reserved);
  lose(kept, size);
  const std::string path = machine.disk.path_of(file);
  if (path.empty()) return;
  for (const auto& [from, to] : lost)
    engine.tell(machine.id, machine.incarnation, kBytesLost, engine.trace.name(path), from,
                to - from);
}

}  // namespace

void lose_power(Engine& engine, Machine& machine) {
  const Key loss = Key("disk").with(machine.id).with(machine.incarnation);
  const std::vector<std::shared_ptr<Inode>> files = machine.disk.files();
  // A node that is down can lose its power again; then nothing is left to decide.
  if (machine.disk_lost_in == machine.incarnation) return;
  machine.disk_lost_in = machine.incarnation;
  const std::uint64_t drawn =
      engine.random.below(loss.of("disk.temper"), static_cast<std::uint64_t>(Temper::kCount));
  const Temper temper = drawn >= 2 ? Temper::kEachOnItsOwn : static_cast<Temper>(drawn);
  const bool has_journal = machine.disk.has_journal();
  const std::uint64_t pending = machine.disk.pending_names().size();
  std::uint64_t committed =
      has_journal ? draw_prefix(engine, temper, loss.of("disk.survive_name"), pending) : 0;
  for (const auto& file : files) {
    const std::uint64_t synced = file->durable_size();
    (has_journal ? lose_ordered_bytes : lose_bytes)(engine, machine, *file, temper);
    // The journal has the new size after the earlier changes of names.
    if (file->size() > synced) committed = pending;
  }
  std::uint64_t seen = 0;
  Attempts attempts;
  machine.disk.lose_names([&](const NameChange& change) {
    bool survives = temper == Temper::kEverythingSurvives;
    if (has_journal) {
      survives = seen++ < committed;
    } else if (temper == Temper::kEachOnItsOwn) {
      const std::uint64_t what = combine(hash_name(change.removed), hash_name(change.added));
      const Key key = loss.with(what).with(attempts.next(what));
      survives = engine.random.below(key.of("disk.survive_name"), 2) != 0;
    }
    if (!survives) {
      engine.tell(machine.id, machine.incarnation, kNameLost, engine.trace.name(change.removed),
                  engine.trace.name(change.added));
    }
    return survives;
  });
}

}  // namespace plumbline::sim
