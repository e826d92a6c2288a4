#include "scenarios/run/reload_check.h"

#include <algorithm>
#include <string_view>

#include "nodes/base/quote_json.h"
#include "scenarios/spec/timeouts.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kReloads{"run.reload",
                               "{a} nodes restart, to compare their memory with their disks"};
const trace::Probe kMemoryCompared{"run.memory_compared", trace::Probe::Need::kOptional};

constexpr Duration kAskToSaveEvery = milliseconds(100);
constexpr Duration kSavedWithin = milliseconds(500);
constexpr Duration kRemovedWithin = seconds(2);
constexpr Duration kLoadedWithin = seconds(2);
constexpr Duration kStartedWithin = milliseconds(100);
// A node may still be connecting a part that it has just loaded.
constexpr Duration kMayDifferFor = milliseconds(20);
constexpr std::size_t kShownBytes = 80;  // before and after the first difference

std::string line_around(std::string_view text, std::size_t at) {
  const std::size_t line = text.substr(0, at).rfind('\n') + 1;
  const std::size_t from = std::max(line, at - std::min(at, kShownBytes));
  std::string shown(text.substr(from, std::min(text.find('\n', at), at + kShownBytes) - from));
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown.empty() ? "nothing" : quote_json(shown);
}

}  // namespace

std::string describe_difference(const std::string& before, const std::string& loaded) {
  const auto at =
      static_cast<std::size_t>(std::ranges::mismatch(before, loaded).in1 - before.begin());
  return "it had " + line_around(before, at) + ", and has loaded " + line_around(loaded, at);
}

void ReloadCheck::begin(const std::set<NodeId>& outside) {
  has_begun_ = true;
  for (const NodeId node : cluster_.nodes()) {
    if (!cluster_.is_up(node)) continue;
    if (outside.contains(node) || cluster_.disk_was_damaged(node)) {
      restarts_all_ = false;
      cluster_.excuses().skip("the restart of a node that is damaged, or whose fault stays");
    } else if (cluster_.scenario().strict || !cluster_.memory_of(node).empty()) {
      pending_[node];
      if (cluster_.is_in_service(node)) in_service_.insert(node);
    }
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
  const bool is_first_time = until == cluster_.now() + kSavedWithin;
  if (all_saved && is_first_time) return restart();
  if (all_saved || cluster_.now() >= until)
    return wait_for_removals(cluster_.now() + kRemovedWithin, 0);
  cluster_.at(cluster_.now() + kAskToSaveEvery, [this, until] { save(until); });
}

// What the nodes have saved replaces other files, which RestCheck would take for a leak.
void ReloadCheck::wait_for_removals(TrueTime until, std::uint64_t changes_before) {
  std::erase_if(pending_, [this](const auto& one) { return !cluster_.is_up(one.first); });
  std::uint64_t changes = 0;
  for (const auto& [node, parts] : pending_)
    changes += cluster_.simulation().disk(node).last_change();
  if (!cluster_.scenario().strict || changes == changes_before || cluster_.now() >= until)
    return restart();
  cluster_.at(cluster_.now() + kAskToSaveEvery, [=, this] { wait_for_removals(until, changes); });
}

void ReloadCheck::restart() {
  before_restart_();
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
  // In a strict run, RestCheck compares what the nodes hold when they have started their work.
  if (!cluster_.scenario().strict || waited >= kStartedWithin)
    std::erase_if(pending_, [](const auto& one) { return one.second.empty(); });
  const Duration patience =
      kLoadedWithin +
      (cluster_.scenario().strict ? settling_time(cluster_.scenario()) : Duration());
  if (waited >= patience) give_up();
  if (is_done()) return;
  cluster_.at(cluster_.now() + milliseconds(2) + waited / 8,
              [this, restarted] { compare(restarted); });
}

// A node may need a quorum to load its state, and one that has left gets none.
void ReloadCheck::give_up() {
  for (const auto& [node, parts] : std::exchange(pending_, {})) {
    if (!cluster_.scenario().strict || !restarts_all_ || !in_service_.contains(node)) {
      cluster_.excuses().skip("the memory of a node that has not loaded it in time");
    } else if (!violation_) {
      violation_ = Violation{.property = "memory-equals-disk",
                             .sentence = "after a restart, " + name_of(node) +
                                         " does not load its " + parts.begin()->first,
                             .at = cluster_.now(),
                             .event = cluster_.simulation().events()};
    }
  }
}

bool ReloadCheck::compare(NodeId node, Pending& part, const MemoryPart& loaded) {
  if (loaded.version > part.before.version)
    cluster_.excuses().skip("a part of memory that has changed after the restart");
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
