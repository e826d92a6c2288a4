#include "scenarios/run/reload_check.h"

#include <algorithm>
#include <string_view>

#include "nodes/base/quote_json.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kReloads{"run.reload",
                               "{a} nodes restart, to compare their memory with their disks"};
const trace::Probe kMemoryCompared{"run.memory_compared", trace::Probe::Need::kOptional};

constexpr Duration kAskToSaveEvery = milliseconds(100);
constexpr Duration kSavedWithin = milliseconds(500);
constexpr Duration kLoadedWithin = seconds(2);
// A node may still be connecting a part that it has just loaded.
constexpr Duration kMayDifferFor = milliseconds(20);
constexpr std::size_t kShownBytes = 80;  // before and after the first difference

std::string line_around(std::string_view text, std::size_t at) {
  const std::size_t line = text.substr(0, at).rfind('\n') + 1;
  const std::size_t from = std::max(line, at - std::min(at, kShownBytes));
  std::string shown(text.substr(from, std::min(text.find('\n', at), at + kShownBytes) - from));
  std::ranges::replace_if(
      shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown.empty() ? "nothing" : quote_json(shown);
}

std::string describe_difference(const std::string& before, const std::string& loaded) {
  const auto at =
      static_cast<std::size_t>(std::ranges::mismatch(before, loaded).in1 - before.begin());
  return "it had " + line_around(before, at) + ", and has loaded " + line_around(loaded, at);
}

}  // namespace

void ReloadCheck::begin(const std::set<NodeId>& outside) {
  has_begun_ = true;
  for (const NodeId node : cluster_.nodes()) {
    if (outside.contains(node) || !cluster_.is_up(node) || cluster_.disk_was_damaged(node))
      continue;
    if (!cluster_.memory_of(node).empty()) pending_[node];
  }
  if (pending_.empty()) return;
  for (const ClientSlot& client : cluster_.clients()) {
    cluster_.simulation().kill(NodeId(SimCluster::kFirstClient + client.id - 1));
  }
  cluster_.at(cluster_.now(), [this] { save(cluster_.now() + kSavedWithin); });
}

void ReloadCheck::save(TrueTime until) {
  std::erase_if(pending_, [this](const auto& one) { return !cluster_.is_up(one.first); });
  bool all_saved = true;
  for (const auto& [node, parts] : pending_) all_saved = cluster_.save_memory(node) && all_saved;
  if (all_saved || cluster_.now() >= until) return restart();
  cluster_.at(cluster_.now() + kAskToSaveEvery, [this, until] { save(until); });
}

void ReloadCheck::restart() {
  cluster_.simulation().tell(kReloads, pending_.size());
  for (auto& [node, parts] : pending_) {
    for (const MemoryPart& part : cluster_.memory_of(node)) parts[part.name] = {part};
  }
  for (const auto& [node, parts] : pending_) cluster_.kill(node);
  for (const auto& [node, parts] : pending_) cluster_.start(node);
  compare(cluster_.now());
}

// The pauses grow, because a description may be long, and a part may never return.
void ReloadCheck::compare(TrueTime restarted) {
  for (auto& [node, parts] : pending_) {
    if (!cluster_.is_up(node)) continue;
    for (const MemoryPart& loaded : cluster_.memory_of(node)) {
      const auto part = parts.find(loaded.name);
      if (part != parts.end() && compare(node, part->second, loaded)) parts.erase(part);
    }
  }
  const Duration waited = cluster_.now() - restarted;
  std::erase_if(pending_,
                [&](const auto& one) { return one.second.empty() || waited >= kLoadedWithin; });
  if (is_done()) return;
  cluster_.at(cluster_.now() + milliseconds(2) + waited / 8,
              [this, restarted] { compare(restarted); });
}

bool ReloadCheck::compare(NodeId node, Pending& part, const MemoryPart& loaded) {
  if (loaded.version != part.before.version) return loaded.version > part.before.version;
  cluster_.simulation().trace().reached(kMemoryCompared);
  if (violation_ || loaded.content == part.before.content) return true;
  if (!part.differs_since) part.differs_since = cluster_.now();
  if (cluster_.now() < *part.differs_since + kMayDifferFor) return false;
  violation_ =
      Violation{.property = "memory-equals-disk",
                .sentence = "a restart of " + name_of(node) + " has changed its " + loaded.name +
                            ": " + describe_difference(part.before.content, loaded.content),
                .at = cluster_.now(),
                .event = cluster_.simulation().events()};
  return true;
}

}  // namespace plumbline::scenarios
