#include "scenarios/run/rest_check.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/base/budget.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookAtBooksEvery = milliseconds(100);
constexpr std::uint64_t kSpareTimers = 24;
constexpr std::uint64_t kSpareObjects = 2;
constexpr std::uint64_t kSpareBytes = 256 << 10;
// For a backup whose end a node has missed. The jobs that a slow disk has delayed get as long.
constexpr Duration kPinsKeptFor = seconds(120);
constexpr Duration kSilentClientsKeptFor = seconds(80);
constexpr const char* kOfClients = "connections of clients";
constexpr const char* kOfNodes = "connections of nodes";
constexpr const char* kOnlyForRequests[] = {"bytes of memory for clients", "waiters for memory",
                                            "open exports", Budget::kNameInBooks,
                                            "claims of disk space"};

std::optional<std::string> find_held_for_requests(const sim::Holdings& held) {
  for (const char* const name : kOnlyForRequests) {
    const auto found = held.find(name);
    if (found != held.end() && found->second != 0)
      return "still has " + std::to_string(found->second) + " " + name;
  }
  return std::nullopt;
}

sim::Holdings read_books(const SimCluster& cluster, NodeId node) {
  const sim::Simulation& simulation = cluster.simulation();
  sim::Holdings held = simulation.holdings(node);
  // These are meant to outlast the requests that have set them.
  held["timers"] -= std::min(held["timers"], std::exchange(held["long timers"], 0));
  held[kOfNodes] = held[kOfClients] = 0;
  for (const NodeId peer : simulation.connections_of(node))
    ++held[peer.value >= SimCluster::kFirstClient && !simulation.is_up(peer) ? kOfClients
                                                                             : kOfNodes];
  // RocksDB may merge its tables and drop its empty logs when it starts, so a restart says nothing
  // about those.
  held["files"] = held["bytes on its disk"] = held["tables"] = 0;
  for (const auto& [path, name] : simulation.disk(node).names()) {
    const bool is_table =
        path.ends_with(".sst") ||
        (path.ends_with(".log") && !name.is_directory() && name.file->size() == 0);
    ++held[is_table ? "tables" : "files"];
    // The reserve of a log is for the largest state since the start. A full disk gets it back.
    if (!is_table && !name.is_directory() && !path.ends_with("/reserve"))
      held["bytes on its disk"] += name.file->reserved();
  }
  if (cluster.excuses().may_keep_files(node)) {
    held["tables"] += std::exchange(held["files"], 0);
    held["bytes on its disk"] = 0;
  }
  return held;
}

using Paths = std::set<std::string>;

Paths paths_of(const SimCluster& cluster, NodeId node, std::string_view ending) {
  Paths paths;
  for (const auto& [path, name] : cluster.simulation().disk(node).names()) {
    if (path.ends_with(ending)) paths.insert(path);
  }
  return paths;
}

// A node goes on writing after its restart. Its log may then reach a limit, and drop many segments
// at once: when it begins a new one, or when the node writes the entries to a table.
bool has_log_moved_on(const SimCluster& cluster, NodeId node, const Paths& segments,
                      const Paths& tables) {
  const Paths now = paths_of(cluster, node, ".wal");
  if (!std::ranges::includes(segments, now)) return true;
  return now != segments && !std::ranges::includes(tables, paths_of(cluster, node, ".sst"));
}

// What a node may hold beyond what it holds after a restart.
std::uint64_t spare_of(const std::string& name, const sim::Holdings& held, std::size_t nodes) {
  // A node opens connections and tables when it needs them. Each connection has its tasks, also the
  // few from a node to itself.
  if (name == kOfNodes) return 4 * nodes;
  if (name.starts_with("tasks ")) return 8 + held.at(kOfNodes);
  if (name == "open files") return held.at("files") + held.at("tables");
  if (name == "tables") return held.at(name);
  if (name == "timers") return kSpareTimers;
  return name == "bytes on its disk" ? kSpareBytes : kSpareObjects;
}

Violation violation_at_rest(const SimCluster& cluster, const char* property, NodeId node,
                            const std::string& deed) {
  return {.property = property,
          .sentence = "without clients and faults, " + name_of(node) + " " + deed,
          .at = cluster.now(),
          .event = cluster.simulation().events()};
}

}  // namespace

Duration RestCheck::idle_within() const {
  const bool has_quitters =
      std::ranges::any_of(cluster_.scenario().workloads, &WorkloadSpec::gives_up);
  return kRestWithin + (has_quitters ? kSilentClientsKeptFor : Duration());
}

// A client may still poll or watch, so one moment without holdings is enough for each node.
bool RestCheck::has_checked_idle_nodes(const std::set<NodeId>& outside) {
  if (!idle_since_) idle_since_ = cluster_.now();
  for (const NodeId node : cluster_.nodes()) {
    if (were_idle_.contains(node) || outside.contains(node) || !cluster_.is_up(node) ||
        !cluster_.is_in_service(node))
      continue;
    if (const auto kept = find_held_for_requests(cluster_.simulation().holdings(node))) {
      if (cluster_.now() < *idle_since_ + idle_within()) return false;
      cluster_.recorder().object("books-balance",
                                 "with idle clients, " + name_of(node) + " " + *kept);
    }
    were_idle_.insert(node);
  }
  return true;
}

// A client sends some forms only when it starts. Others, such as a change of members, would excuse
// failures in the last round. So both come now.
bool RestCheck::restart_clients_with_forms_left() {
  if (std::exchange(has_restarted_clients_, true) || !cluster_.system().repeats_choices)
    return false;
  const std::set<std::uint32_t> clients = cluster_.excuses().choose_clients_to_restart();
  for (const std::uint32_t client : clients) cluster_.recall_client(client);
  return !clients.empty();
}

void RestCheck::begin(const std::set<NodeId>& outside) {
  has_begun_ = true;
  for (const NodeId node : cluster_.nodes()) {
    if (outside.contains(node)) {
      cluster_.excuses().skip("the books of a node whose fault stays");
    } else if (cluster_.is_in_service(node)) {
      books_[node];
    }
  }
  for (const ClientSlot& client : cluster_.clients())
    cluster_.simulation().kill(NodeId(SimCluster::kFirstClient + client.id - 1));
  look(cluster_.now() + kRestWithin);
}

void RestCheck::read_all_books() {
  std::erase_if(books_, [this](const auto& one) { return !cluster_.is_up(one.first); });
  for (auto& [node, books] : books_) {
    sim::Holdings held = read_books(cluster_, node);
    // What a node has taken since its rest is no leak, but periodic work that is under way.
    if (is_done_) {
      for (auto& [name, count] : held) count = std::min(count, books.held[name]);
    }
    books = {cluster_.simulation().incarnation(node), std::move(held),
             paths_of(cluster_, node, ".wal"), paths_of(cluster_, node, ".sst")};
  }
}

bool RestCheck::note_slowed_steps() {
  const std::size_t known = slowed_steps_.size();
  for (const auto& [node, books] : books_) {
    for (const Duty& duty : cluster_.system().duties) {
      const auto step =
          duty.find_slowed_step ? duty.find_slowed_step(cluster_, node) : std::nullopt;
      if (step) slowed_steps_.insert(name_of(node) + " " + *step);
    }
  }
  return slowed_steps_.size() > known;
}

void RestCheck::look(TrueTime until) {
  read_all_books();
  if (note_slowed_steps()) {
    cluster_.excuses().count("the scenario slows down the work of a node at rest");
    until = cluster_.now() + kRestWithin;
  }
  bool may_run_out = false;  // what the nodes keep for a time after a request
  for (auto& [node, books] : books_) {
    may_run_out |= books.held["timers"] > kSpareTimers && cluster_.now() < until;
    may_run_out |=
        (books.held["snapshots of its engine"] > kSpareObjects || books.held["waiting jobs"] > 0) &&
        cluster_.now() < until + kPinsKeptFor;
  }
  const bool waits = may_run_out && cluster_.scenario().reload;
  std::optional<Violation> unrest;
  for (const auto& [node, books] : books_) {
    if (!unrest) unrest = find_unrest(node, books.held);
  }
  // Background work that begins while this waits has as long as any other.
  if (!unrest) rested_at_ = cluster_.now();
  if (unrest ? cluster_.now() < std::max(until, rested_at_ + kRestWithin) : waits)
    return cluster_.at(cluster_.now() + kLookAtBooksEvery, [this, until] { look(until); });
  violation_ = unrest;
  is_done_ = true;
}

std::optional<Violation> RestCheck::find_unrest(NodeId node, const sim::Holdings& held) const {
  std::optional<std::string> kept = find_held_for_requests(held);
  if (const std::uint64_t count = held.at(kOfClients))
    kept = "still has " + std::to_string(count) + " " + kOfClients;
  if (kept) return violation_at_rest(cluster_, "books-balance", node, *kept);
  for (const Duty& duty : cluster_.system().duties) {
    if (const auto left = duty.find_undone ? duty.find_undone(cluster_, node) : std::nullopt)
      return violation_at_rest(cluster_, "work-is-done", node, *left + " (" + duty.name + ")");
  }
  return std::nullopt;
}

void RestCheck::compare_with_restart() {
  for (auto& [node, books] : books_) {
    if (!cluster_.is_up(node) || cluster_.simulation().incarnation(node) == books.start) continue;
    sim::Holdings fresh = read_books(cluster_, node);
    if (has_log_moved_on(cluster_, node, books.segments, books.tables)) {
      cluster_.excuses().skip("the disk of a node whose log has moved on after the restart");
      for (const char* const name : {"files", "bytes on its disk"}) fresh[name] = books.held[name];
    }
    for (const auto& [name, count] : books.held) {
      if (violation_ || count <= fresh[name] + spare_of(name, books.held, cluster_.nodes().size()))
        continue;
      violation_ =
          violation_at_rest(cluster_, "books-balance", node,
                            "had " + std::to_string(count) + " " + name + ", but needs only " +
                                std::to_string(fresh[name]) + " after a restart");
    }
  }
}

}  // namespace plumbline::scenarios
