#include "sim/disk/writers.h"

#include <algorithm>
#include <iterator>

namespace plumbline::sim {
namespace {

constexpr std::size_t kWritersShownMax = 4;

}  // namespace

std::size_t Writers::index_of(const std::string& writer) {
  const auto [entry, is_new] = indexes_.try_emplace(writer, texts_.size());
  if (is_new) texts_.push_back(writer);
  return entry->second;
}

void Writers::note_bytes(std::uint64_t file, std::uint64_t from, std::uint64_t to,
                         const std::string& writer) {
  if (from >= to) return;
  auto& ranges = bytes_[file];
  ranges.try_emplace(0, kUnknown);
  const std::size_t following = std::prev(ranges.upper_bound(to))->second;
  ranges.erase(ranges.lower_bound(from), ranges.upper_bound(to));
  ranges[from] = index_of(writer);
  ranges[to] = following;
}

void Writers::note_name(std::uint64_t number, const std::string& writer) {
  names_[number] = index_of(writer);
}

void Writers::note_size(const std::string& path, const std::string& writer) {
  sizes_[path] = index_of(writer);
}

std::string Writers::describe_bytes(std::uint64_t file, std::uint64_t from,
                                    std::uint64_t to) const {
  if (!bytes_.contains(file)) return "";
  const auto& ranges = bytes_.at(file);
  std::vector<std::size_t> found;
  for (auto range = std::prev(ranges.upper_bound(from)); range != ranges.lower_bound(to); ++range) {
    if (range->second != kUnknown && std::ranges::count(found, range->second) == 0)
      found.push_back(range->second);
  }
  std::string text;
  for (std::size_t i = 0; i < std::min(found.size(), kWritersShownMax); ++i)
    text += (i == 0 ? "; written " : "; and ") + texts_[found[i]];
  if (found.size() <= kWritersShownMax) return text;
  return text + "; and by " + std::to_string(found.size() - kWritersShownMax) + " more";
}

std::string Writers::describe_name(std::uint64_t number) const {
  return names_.contains(number) ? "; changed " + texts_[names_.at(number)] : "";
}

std::string Writers::describe_size(const std::string& path) const {
  return sizes_.contains(path) ? "; changed " + texts_[sizes_.at(path)] : "";
}

}  // namespace plumbline::sim
