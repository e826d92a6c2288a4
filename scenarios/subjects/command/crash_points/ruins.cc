#include "scenarios/subjects/command/crash_points/ruins.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "scenarios/subjects/command/crash_points/call_log.h"

namespace plumbline::crash {
namespace {

constexpr std::uint64_t kGarbageBytesMax = 1 << 20;
constexpr std::size_t kSingleRemovalsMax = 8;

enum class Ruin : std::uint8_t { kGarbage, kEmpty, kOldBytes, kHalf, kZeroedHalf, kRemoved };

// Copies of a disk share the pages that neither has written.
bool has_changed(const sim::Names& before, const std::string& path, const sim::Name& name) {
  const auto old = before.find(path);
  if (old == before.end() || old->second.is_directory() != name.is_directory()) return true;
  if (name.is_directory()) return false;
  const auto is_shared = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.cached == other.second.cached;
  };
  return old->second.file->size() != name.file->size() ||
         !std::ranges::equal(old->second.file->pages(), name.file->pages(), is_shared);
}

// It differs between files, so that a check which compares two of them fails too.
std::string garbage_for(const std::string& path, std::uint64_t size) {
  std::string bytes(std::clamp<std::uint64_t>(size, 1, kGarbageBytesMax), '\0');
  for (std::uint64_t state = hash_bytes(path); char& byte : bytes)
    byte = static_cast<char>(state = mix(state + 1));
  return bytes;
}

void ruin_file(Ruin ruin, const sim::DiskState& before, const std::string& path, sim::Inode& file) {
  if (ruin == Ruin::kGarbage) file.write(0, garbage_for(path, file.size()));
  if (ruin == Ruin::kEmpty || ruin == Ruin::kOldBytes) file.resize_durably(0);
  if (ruin == Ruin::kHalf) file.resize_durably(file.size() / 2);
  if (ruin == Ruin::kZeroedHalf) file.clear(0, file.size() / 2);
  if (ruin == Ruin::kOldBytes) {
    for (const auto& old : before.files()) {
      if (old->id() != file.id()) continue;
      file.resize_durably(old->size());
      file.replace_pages(0, old->pages());
    }
  }
  file.finish_sync(file.begin_sync());
}

sim::DiskState ruined_copy(Ruin ruin, const sim::DiskState& before, const sim::DiskState& after,
                           const std::vector<std::string>& paths) {
  sim::DiskState disk = after.copy();
  for (const std::string& path : paths) {
    const auto found = disk.names().find(path);
    if (found == disk.names().end()) continue;
    const sim::Name name = found->second;
    if (ruin == Ruin::kRemoved) {
      disk.wipe(path + "/");
      disk.take_out(path);
    } else if (!name.is_directory() && (!name.attributes || S_ISREG(name.attributes->mode))) {
      ruin_file(ruin, before, path, *name.file);
    }
  }
  return disk;
}

}  // namespace

bool rejects_a_ruin(const sim::DiskState& before, const sim::DiskState& after,
                    const std::function<bool(const sim::DiskState&)>& is_wrong) {
  const sim::DiskState lasting = without_temporary_files(after);
  std::vector<std::string> changed;
  std::vector<std::string> ruined;  // a check may only demand that the work spares other files
  for (const auto& [path, name] : lasting.names()) {
    const bool is_changed = has_changed(before.names(), path, name);
    if (is_changed) changed.push_back(path);
    if (is_changed || !name.is_directory()) ruined.push_back(path);
  }
  using enum Ruin;
  for (const Ruin ruin : {kGarbage, kEmpty, kOldBytes, kHalf, kZeroedHalf, kRemoved}) {
    if (is_wrong(ruined_copy(ruin, before, lasting, ruined))) return true;
  }
  // A check may only demand that one file does not exist without another.
  changed.resize(changed.size() > 1 ? std::min(changed.size(), kSingleRemovalsMax) : 0);
  return std::ranges::any_of(changed, [&](const std::string& path) {
    return is_wrong(ruined_copy(kRemoved, before, lasting, {path}));
  });
}

}  // namespace plumbline::crash
