#include "nodes/service/diagnosis/report.h"

#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"

namespace plumbline::diagnosis {
namespace {

// The members of a restored store have only the upper half of its identity until they have a
// leader.
constexpr std::uint64_t kDrawnByLeader = 0xffff'ffff;

Report::Data data_of_ring(const nlohmann::json& status) {
  const std::string lacks = status.value("lacks", "");
  if (lacks == "backup") return Report::Data::kNotRestored;
  if (!lacks.empty() && !status.contains("back")) return Report::Data::kLost;
  // A node of protocol 1 does not report `whole`.
  const bool is_whole = status.value("whole", status.value("disk", "") == "ok");
  return is_whole ? Report::Data::kWhole : Report::Data::kFilling;
}

}  // namespace

Report report_of(std::string server, const wire::Status& status) {
  Report report{
      .server = std::move(server),
      .node = NodeId(status.node()),
      .aside = status.has_data_aside() ? "store/aside" : "",
      .store = (status.group_identity() & kDrawnByLeader) != 0 ? status.group_identity() : 0,
      .origin = status.origin(),
      .progress = {status.role() == "leader", status.last_term(), status.last_index()}};
  const wire::Members& members = status.members();
  for (const auto* list : {&members.voters(), &members.outgoing(), &members.learners()}) {
    for (const wire::Member& member : *list) report.members.emplace(member.node());
  }
  for (const std::uint32_t node : status.have_run()) report.have_run.emplace(node);
  // Only a voter notices that its leader is gone.
  for (const wire::Member& voter : members.voters()) {
    if (voter.replica() == status.replica()) report.leader = NodeId(status.leader());
  }
  report.has_quorum = static_cast<bool>(report.leader);
  for (const wire::NodeAddresses& one : status.nodes()) {
    report.addresses[NodeId(one.node())] = one.for_nodes();
    // Each node says where it serves clients as soon as it reaches another.
    if (one.for_clients().empty()) report.unheard.emplace(one.node());
  }
  if (status.last_index() <= 1 && status.group_identity() == 0) report.data = Report::Data::kNone;
  if (status.role() == "returning") report.data = Report::Data::kLost;
  if (report.store == 0) report.joined_store = status.joined_store();
  report.rival = status.rival();
  report.other_stores = {status.other_stores().begin(), status.other_stores().end()};
  if (status.role() == "waiting") report.waits_for = status.waits_for();
  report.needs_identity = status.needs_identity();
  report.may_have_cluster = status.may_have_cluster();
  report.awaited = status.awaited();
  report.waits_to_found = status.waits_to_found();
  return report;
}

std::optional<Report> report_of_ring(std::string server, std::string_view text) {
  try {
    const nlohmann::json status = parse_json_or_throw(text);
    if (status.contains("waiting_node")) {
      return Report{.server = std::move(server),
                    .node = NodeId(status.at("waiting_node").get<std::uint32_t>()),
                    .is_of_ring = true,
                    .data = Report::Data::kNone,
                    .waits_for = "it has no ring yet, and its log has the reason",
                    .may_have_cluster = status.contains("may_have_ring")};
    }
    Report report{.server = std::move(server),
                  .node = NodeId(status.at("node").get<std::uint32_t>()),
                  .is_of_ring = true,
                  .data = data_of_ring(status),
                  .aside = status.value("aside", ""),
                  .is_displaced = status.contains("displaced"),
                  .discovery_lacks_record = status.contains("discovery_lacks_record"),
                  .store = parse_hex16(status.value("ring", "")).value_or(0),
                  .progress = {false, status.at("epoch").get<std::uint64_t>(), 0}};
    report.origin.set_cause(status.contains("restored") ? wire::Origin::ON_PURPOSE
                                                        : wire::Origin::BY_DEFAULT);
    if (status.contains("created")) report.origin.set_cause(wire::Origin::BY_COMMAND);
    report.awaited = status.value("awaited", "");
    report.rival = parse_hex16(status.value("rival", "")).value_or(0);
    for (const nlohmann::json& other : status.value("other_rings", nlohmann::json::array()))
      report.other_stores.insert(parse_hex16(other.get<std::string>()).value_or(0));
    for (const nlohmann::json& member : status.at("members")) {
      const NodeId node(member.at("node").get<std::uint32_t>());
      report.members.insert(node);
      if (!member.value("reachable", false)) report.unheard.insert(node);
    }
    report.have_run = report.members;
    report.has_quorum = 2 * report.unheard.size() < report.members.size();
    return report;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace plumbline::diagnosis
