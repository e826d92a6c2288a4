#include "scenarios/stores/raft/file_owners.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/hex.h"
#include "nodes/replica/replica.h"
#include "nodes/storage/database.h"
#include "nodes/storage/states.h"
#include "nodes/world/files.h"
#include "scenarios/run/reasons.h"
#include "scenarios/stores/raft/duties.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

using Paths = std::vector<std::string>;

// Each folder at the top may have one file whose path ends in each of these ways. "#" stands for a
// number, and a folder "#" is the state of an engine.
constexpr std::string_view kSingleFiles[] = {
    "member",           "IDENTITY",       "IDENTITY.new",
    "reserve",          "spare",          "state",
    "#/CURRENT",        "#/state.db",     "#/state.db-hashes",
    "#/state.db-sum-#", "#/state.db-wal", "#/state.db-wal-synced-#-#"};
// The same, but a crash or a failed call can leave an older one until the next is written.
constexpr std::string_view kReplacedFiles[] = {"newest-#", "snapshot-#-#.snap", "#/MANIFEST-#"};

bool was_interrupted(const SimCluster& cluster, NodeId node) {
  return cluster.simulation().incarnation(node).value > 1 || cluster.disk_was_tormented(node) ||
         cluster.disk_was_damaged(node) || cluster.scenario().disk.capacity_kib.low != 0;
}

// Exports, and what a node has quarantined. A ring then goes on in its next folder of copies.
bool is_for_operator(const sim::DiskState& disk, const std::string& path) {
  const std::string copies = "copies-";
  if (!path.starts_with(copies)) return has_any_of(path, {"exports/", "aside/"});
  return disk.names().contains(copies + std::to_string(std::stoul(path.substr(copies.size())) + 1));
}

// The number of a segment may end with "r".
std::string form_of_path(std::string_view path) {
  std::string form;
  while (!path.empty()) {
    const std::string_view word =
        path.substr(0, std::max<std::size_t>(1, path.find_first_of("/.-")));
    const bool is_number = word.find_first_not_of("0123456789abcdefr") == word.npos &&
                           word.find_first_of("0123456789") != word.npos;
    form += is_number ? "#" : word;
    path.remove_prefix(word.size());
  }
  return form;
}

// As the manifest has them. RocksDB reads it on a copy of the disk. Nothing: it cannot.
std::optional<std::set<std::string>> live_tables(sim::DiskState disk, const std::string& folder) {
  std::optional<std::set<std::string>> live;
  const NodeId node(1);
  sim::Simulation other({});
  other.add_node(node, "reader", [&](World& world) {
    world.workers.run(Yield::never(), [&] {
      const auto database = storage::open_database(world, folder, {});
      if (!database) return;
      std::vector<rocksdb::LiveFileMetaData> tables;
      (*database)->rocks->GetLiveFilesMetaData(&tables);
      live.emplace();
      for (const rocksdb::LiveFileMetaData& table : tables) live->insert(folder + table.name);
    });
    return std::make_unique<Node>();
  });
  other.swap_disk(node, disk);
  other.start(node);
  return live;
}

Finding find_dead_table(SimCluster& cluster, NodeId node, const Paths& tables) {
  if (tables.size() == 1) return {};
  const auto live =
      live_tables(cluster.simulation().disk(node).copy(), std::string(parent_of(tables.back())));
  if (!live) cluster.excuses().skip("the tables of an engine that is damaged");
  for (const std::string& path : tables) {
    if (live && !live->contains(path)) return "keeps " + path + ", which no manifest names";
  }
  return {};
}

Finding find_dead_segment(SimCluster& cluster, NodeId node, const Paths& segments) {
  const auto* const member = replica::replica_in(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr || member->log_segments() >= segments.size())
    return {};
  return "keeps " + std::to_string(segments.size()) + " segments, but its log has " +
         std::to_string(member->log_segments());
}

// A transfer can continue an incomplete snapshot, until the node has a later one.
Finding find_dead_part(SimCluster& cluster, NodeId node, const std::string& oldest) {
  const auto* const member = replica::replica_in(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr) return {};
  const std::string own = "snapshots/snapshot-" + hex16(member->core()->snapshot().index.value);
  return oldest > own || was_interrupted(cluster, node) ? Finding() : "keeps " + oldest;
}

// RocksDB begins a log of its own at each start, and its manifest keeps them all. None is written.
Finding find_written_log(SimCluster& cluster, NodeId node, const Paths& logs) {
  for (const std::string& path : logs) {
    if ((*cluster.simulation().disk(node).find(path))->size() != 0) return "has written " + path;
  }
  return {};
}

Finding find_surplus(SimCluster& cluster, NodeId node, const std::string& form,
                     const Paths& paths) {
  const auto ends_with = [&](std::string_view end) { return form.ends_with(end); };
  const std::string both = "keeps " + paths.front() + " beside " + paths.back();
  // There is one state, and one checkpoint.
  if (parent_of(paths.front()) != parent_of(paths.back())) return both;
  if (ends_with("#.#/#.sst")) return {};
  if (ends_with("#/#.sst")) return find_dead_table(cluster, node, paths);
  if (ends_with("#/#.log")) return find_written_log(cluster, node, paths);
  if (form == "#.wal") return find_dead_segment(cluster, node, paths);
  if (form == "log/#.wal") return {};  // of a ring, which does not tell how many it needs
  if (form == "snapshot-#-#.snap.part") return find_dead_part(cluster, node, paths.front());
  // A checkpoint has failed, and the next one completes it.
  if (ends_with("#/state.db-changing") && was_interrupted(cluster, node)) return {};
  const bool is_replaced = std::ranges::any_of(kReplacedFiles, ends_with);
  if (!is_replaced && std::ranges::none_of(kSingleFiles, ends_with))
    return "keeps " + paths.front();
  return paths.size() == 1 || (is_replaced && was_interrupted(cluster, node)) ? Finding() : both;
}

}  // namespace

Finding find_unowned_file(SimCluster& cluster, NodeId node) {
  // A transfer to or from such a node may keep an older state.
  if (std::ranges::any_of(cluster.scenario().faults, &Fault::stays)) return {};
  if (cluster.excuses().may_keep_files(node)) return {};
  std::map<std::pair<std::string, std::string>, Paths> by_folder_and_form;
  for (const auto& [path, name] : cluster.simulation().disk(node).names()) {
    if (name.is_directory() || is_for_operator(cluster.simulation().disk(node), path)) continue;
    const std::size_t top = path.find('/') + 1;
    by_folder_and_form[{path.substr(0, top), form_of_path(path.substr(top))}].push_back(path);
  }
  for (const auto& [place, paths] : by_folder_and_form) {
    if (Finding found = find_surplus(cluster, node, place.second, paths)) return found;
  }
  return {};
}

}  // namespace plumbline::scenarios
