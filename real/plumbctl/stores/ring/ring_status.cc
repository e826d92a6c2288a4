#include "real/plumbctl/stores/ring/ring_status.h"

#include <algorithm>

#include "nodes/base/json/json.h"
#include "nodes/world/address.h"
#include "real/plumbctl/stores/ring/ring.h"
#include "real/plumbctl/table.h"
#include "real/plumbctl/vitals.h"

namespace plumbline::ctl::ring {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kStatusPatience = seconds(1);
constexpr Duration kNoticedWithin = seconds(2);

std::string describe_protocol(const Json& status) {
  const std::string own = text_in(status, "protocol");
  const std::string ring = text_in(status, "ring_protocol");
  return own == ring ? own : own + " (ring: " + ring + ")";
}

bool is_whole(const Json& status) { return text_in(status, "whole") == "true"; }

std::string describe_ignored(const Json& status) {
  std::string lines;
  if (!status.contains("members")) return lines;
  for (const Json& member : status["members"]) {
    if (text_in(member, "ignored") != "true") continue;
    lines += "node " + text_in(status, "node") + " ignores node " + text_in(member, "node") +
             "; its log has the reason\n";
  }
  return lines;
}

// What the nodes have reported.
struct Reports {
  // Asks the named servers, and then the nodes that these know.
  explicit Reports(Session& session) {
    ask(session, session.servers(), /*are_named=*/true);
    std::vector<Address> others;
    for (const auto& [node, address] : Vitals(session, answering).addresses()) {
      if (!by_node.contains(node) && std::ranges::count(session.servers(), address) == 0)
        others.push_back(address);
    }
    ask(session, others, /*are_named=*/false);
  }

  void ask(Session& session, const std::vector<Address>& addresses, bool are_named) {
    const auto replies = session.call_each(addresses, {"GET", "/status"}, kStatusPatience);
    for (std::size_t i = 0; i < addresses.size(); ++i) {
      if (auto report = diagnosis::report_of_ring(text_of(addresses[i]), replies[i].body))
        all.emplace_back(std::move(*report)).is_named = are_named;
    }
    for (std::size_t i = 0; i < addresses.size(); ++i) take(addresses[i], replies[i]);
  }

  void take(const Address& server, const http1::Reply& reply) {
    const std::string address = text_of(server);
    Json status = parse_json_text<Json>(reply.body);
    const auto report = std::ranges::find(all, address, &diagnosis::Report::server);
    if (report == all.end() || !report->waits_for.empty()) {
      const std::string problem = reply.status != 0 ? message_in(reply) : "no answer";
      problems += address + ": " + problem + "\n";
      return servers.push_back({{"server", address}, {"problem", problem}});
    }
    problems += describe_ignored(status);
    servers.push_back({{"server", address}, {"status", status}});
    if (report->store != 0 && report->store != diagnosis::choose_store(all)) return;
    answering.push_back(server);
    if (newest.is_null() || status.at("epoch") > newest.at("epoch")) newest = status;
    status["server"] = address;
    by_node[report->node.value] = status;
  }

  std::vector<diagnosis::Report> all;  // also of other rings
  std::map<std::uint32_t, Json> by_node;
  Json newest;
  std::vector<Address> answering;
  Json servers = Json::array();
  std::string problems;
};

// `status` is null if the member has not answered.
std::vector<std::string> row_of(const Json& member, const Json& status) {
  if (status.is_null())
    return {text_in(member, "node"), "no answer", "-", "-", "-", "-", "-", "-", "-"};
  return {text_in(member, "node"),
          text_in(member, "state"),
          text_in(status, "epoch"),
          text_in(status, "step"),
          text_in(status, "disk"),
          text_in(status, "counting") == "true" ? "counting" : text_in(status, "pairs"),
          describe_protocol(status),
          is_whole(status) ? "yes" : "no",
          text_in(status, "server")};
}

// With a node that has answered, but has left the ring or has not joined it yet.
Json members_in(const Reports& reports) {
  Json members = reports.newest.at("members");
  for (const auto& entry : reports.by_node) {
    const auto is_it = [&](const Json& member) { return member.at("node") == entry.first; };
    if (std::none_of(members.begin(), members.end(), is_it))
      members.push_back({{"node", entry.first}, {"state", "outside"}});
  }
  return members;
}

std::optional<std::string> why_down(Session& session, const Reports& reports, bool has_just_died) {
  // A node counts the others as reachable for some time after their last message.
  if (has_just_died) session.pause(kNoticedWithin);
  return ask_readiness(session, reports.answering, "include=disk_space");
}

}  // namespace

Report status(const Store& store) {
  Session& session = store.session;
  Reports reports(session);
  if (reports.answering.empty()) {
    const std::string first = reports.problems.substr(0, reports.problems.find('\n'));
    return {Outcome::kUnreachable,
            "no server can be reached: " + first,
            {{"servers", reports.servers}}};
  }
  const Vitals vitals(session, reports.answering);
  std::vector<std::vector<std::string>> rows{
      {"node", "role", "epoch", "step", "disk", "pairs", "protocol", "whole", "server"}};
  rows[0].insert(rows[0].end(), Vitals::kColumns.begin(), Vitals::kColumns.end());
  Json members = members_in(reports);
  bool has_just_died = false;
  std::string advice;
  for (Json& member : members) {
    const auto node = member.at("node").get<std::uint32_t>();
    const Json& own = reports.by_node[node];
    has_just_died = has_just_died || (own.is_null() && member["reachable"] == true);
    member["reachable"] = !own.is_null();
    // Its peers may not know yet that it has started again on an empty disk.
    member["whole"] = !own.is_null() && is_whole(own);
    vitals.show(own.is_null() ? 0 : node, rows.emplace_back(row_of(member, own)), member);
    if (text_in(own, "disk") == "full") advice += vitals.advice_for_full(node, "ring");
  }
  const std::string quorums = "copies of each key: " + text_in(reports.newest, "copies") + "; " +
                              text_in(reports.newest, "read_quorum") + " to read, " +
                              text_in(reports.newest, "write_quorum") + " to write\n";
  Report report{Outcome::kDone,
                table(rows) + quorums + vitals.remarks() + advice,
                {{"servers", reports.servers}, {"members", members}}};
  const auto disorder = show_diagnosis(diagnosis::diagnose(reports.all), report);
  report.text += reports.problems;
  return unless_down(report, disorder ? disorder : why_down(session, reports, has_just_died));
}

Report refill(const Store& store) {
  const Reports reports(store.session);
  const http1::Request request{.method = "POST", .path = "/refill", .query = "accept_loss=true"};
  const auto replies = store.session.call_each(reports.answering, request, kStatusPatience);
  const auto count = std::ranges::count(replies, 200, &http1::Reply::status);
  if (count == 0) {
    return {Outcome::kRefused,
            "no node that answers waits for lost data; all owners of its keys must run first, if "
            "need be on empty directories"};
  }
  return {.text = "Nodes that go on with the data that is left: " + std::to_string(count) + "\n",
          .fields = {{"nodes", count}}};
}

}  // namespace plumbline::ctl::ring
