#include <algorithm>
#include <memory>

#include "nodes/base/hex.h"
#include "nodes/world/address.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/members.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/table.h"
#include "real/plumbctl/text.h"
#include "real/plumbctl/vitals.h"

namespace plumbline::ctl {
namespace {

using Json = nlohmann::ordered_json;

std::string disk_of(const wire::Status& status) {
  if (status.doubt_until() != 0) return "damaged";
  return status.disk_full() ? "full" : "ok";
}

std::string or_dash(std::uint64_t number) { return number == 0 ? "-" : std::to_string(number); }

Json json_of(const Member& member, const Cluster& cluster) {
  Json object = {{"node", member.node.value}, {"replica", member.replica.value}};
  object["kind"] = member.kind;
  if (cluster.addresses.count(member.node) != 0) {
    object["peer_address"] = cluster.addresses.at(member.node);
  }
  return object;
}

Json status_json(const Member& member, const Cluster& cluster) {
  Json object = json_of(member, cluster);
  if (member.lag) object["lag"] = *member.lag;
  object["reachable"] = member.status.has_value();
  if (!member.status) return object;
  const wire::Status& status = *member.status;
  object["server"] = member.server;
  object["kind"] = status.store();
  object["role"] = status.role();
  object["term"] = status.term();
  object["leader"] = status.leader();
  object["version"] = status.latest_protocol();
  object["protocol"] = status.protocol();
  // A member that has not replayed its log reports no state.
  if (status.applied() != 0) object["revision"] = status.revision();
  object["disk"] = disk_of(status);
  if (status.space_wanted() != 0) object["space_wanted"] = status.space_wanted();
  if (status.snapshots_begun() > 1) object["repair_attempts"] = status.snapshots_begun();
  if (status.is_behind()) object["behind"] = true;
  object["log_bytes"] = status.log_bytes();
  if (status.group_identity() != 0) object["store"] = hex16(status.group_identity());
  if (!status.damage().empty()) object["damage"] = status.damage();
  if (!status.waits_for().empty()) object["waits_for"] = status.waits_for();
  return object;
}

std::vector<std::string> status_row(const Member& member) {
  const std::string lag = member.lag ? std::to_string(*member.lag) : "-";
  std::vector<std::string> row{std::to_string(member.node.value),
                               std::to_string(member.replica.value)};
  if (!member.status) {
    row.insert(row.end(), {"no answer", "-", "-", lag, "-", "-", "-"});
    return row;
  }
  const wire::Status& status = *member.status;
  row.insert(row.end(), {status.role(), std::to_string(status.term()), or_dash(status.leader()),
                         lag, disk_of(status), size_text(status.log_bytes()), member.server});
  return row;
}

bool has_other_store(const Store& store, NodeId node) {
  return std::ranges::any_of(store.reports, [&](const diagnosis::Report& one) {
    return one.node == node && one.store != 0 && one.store != store.identity();
  });
}

// Whether each majority of the voters that answer has a full disk.
bool lacks_space(const Cluster& cluster) {
  std::size_t voters = 0;
  std::size_t full = 0;
  std::size_t unknown = 0;
  for (const Member& member : cluster.members) {
    if (std::string_view(member.kind) == "learner") continue;
    ++voters;
    if (!member.status) ++unknown;
    if (member.status && member.status->disk_full()) ++full;
  }
  return full > 0 && 2 * (full + std::min(unknown, cluster.silent.size())) >= voters;
}

// A leader that has just lost its majority still reports that it leads. Its probe reads from one.
std::optional<std::string> why_down(const Store& store, const Cluster& cluster) {
  if (!cluster.leader) {
    const bool forwards =
        has_follower(store.servers) && !ask_readiness(store.session, addresses_of(store));
    return forwards ? std::nullopt : std::optional(why_no_leader(store.servers));
  }
  if (lacks_space(cluster)) return "the disk is full on too many members";
  // A full leader hands over when it has to refuse a write.
  for (const Member& member : cluster.members) {
    if (member.node == cluster.leader && member.status)
      return ask_readiness(store.session, {*parse_address(member.server)},
                           "exclude=disk_space&include=quota");
  }
  return std::nullopt;
}

// What the table has no column for.
std::string remarks(const Cluster& cluster, const Vitals& vitals) {
  std::string text;
  for (const Member& member : cluster.members) {
    if (!member.status) continue;
    const std::string node = "node " + std::to_string(member.node.value);
    if (!member.status->damage().empty()) {
      text += node + " has a damaged disk: " + member.status->damage() + "\n";
    }
    if (const std::uint64_t wanted = member.status->space_wanted(); wanted != 0) {
      text += node + " cannot catch up: the leader's snapshot needs " + size_text(wanted) +
              " of free space; delete keys, or give it a larger volume\n";
    } else if (member.status->disk_full()) {
      text += vitals.advice_for_full(member.node.value, member.status->store());
      if (member.lag.value_or(0) != 0)
        text += node +
                " has a full disk and lags; before you stop another node, give it more space, or "
                "delete keys and start it on an empty directory\n";
    }
    if (const std::uint32_t begun = member.status->snapshots_begun(); begun > 1) {
      text += node + " has not caught up, and its repair has begun again with snapshot " +
              std::to_string(begun) + "; check its link and its disk, and the leader's log\n";
    }
    if (member.status->is_behind())
      text += node + " cannot follow the log, and sends its clients to other members\n";
    if (!member.status->waits_for().empty()) {
      text += node + " waits " + member.status->waits_for() + "\n";
    }
    if (leads(*member.status) && member.status->protocol() < member.status->latest_protocol()) {
      text += "the store uses protocol " + std::to_string(member.status->protocol()) +
              " until every member has run with the newest version\n";
    }
  }
  for (const ServerStatus& server : cluster.silent) {
    text += problem_of(server) + "\n";
  }
  return text;
}

// An election is no outage, so a store that cannot serve gets time for one.
Report run_status(Session& session) {
  Clock& clock = session.world().clock;
  const Instant end = clock.now() + std::min(seconds(2), (session.deadline() - clock.now()) / 2);
  for (;; session.pause(kPatience)) {
    const Store store = look(session, Need::kDiagnosis);
    Report report = store.kind->status(store);
    if (report.outcome == Outcome::kDone || clock.now() + kPatience >= end) return report;
  }
}

// For a supervisor that cannot call the health checks itself, as a kubelet has no certificate.
Report run_probe(Session& session, const std::string& target) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  const http1::Request request{"GET", target.substr(0, mark),
                               target.substr(std::min(mark + 1, target.size()))};
  const std::vector<http1::Reply> replies =
      session.call_each(session.servers(), request, session.deadline() - Instant());
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const http1::Reply& reply = replies[i];
    if (reply.status == 200) continue;
    const std::string why = reply.status == 0 ? reply.problem : reason_in(reply.body);
    return {Outcome::kUnreachable, text_of(session.servers()[i]) + " fails " + target + ": " + why};
  }
  return {Outcome::kDone, "ok\n"};
}

std::string check_probe(const std::string& target) {
  const bool is_plain = std::ranges::all_of(target, [](char c) { return c > ' ' && c <= '~'; });
  if (is_plain && (target.starts_with("/livez") || target.starts_with("/readyz"))) return {};
  return "\"" + printable(target) + "\" is no health check; write /livez or /readyz";
}

}  // namespace

Report group_status(const Store& store) {
  const Cluster cluster = group_of(store);
  Report report;
  std::vector<std::vector<std::string>> rows{
      {"node", "replica", "role", "term", "leader", "lag", "disk", "log", "server"}};
  rows[0].insert(rows[0].end(), Vitals::kColumns.begin(), Vitals::kColumns.end());
  const Vitals vitals(store.session, addresses_of(store));
  Json members = Json::array();
  for (const Member& member : cluster.members) {
    rows.push_back(status_row(member));
    if (!member.status && has_other_store(store, member.node)) rows.back()[2] = "other store";
    members.push_back(status_json(member, cluster));
    vitals.show(member.status ? member.node.value : 0, rows.back(), members.back());
  }
  report.text = table(rows) + vitals.remarks();
  const auto disorder = show_diagnosis(diagnosis::diagnose(store.reports), report);
  report.text += remarks(cluster, vitals);
  if (!cluster.leader && !has_follower(store.servers)) report.text += "there is no leader\n";
  report.fields["leader"] = cluster.leader.value;
  report.fields["members"] = std::move(members);
  Json silent = Json::array();
  for (const ServerStatus& server : cluster.silent) {
    silent.push_back({{"server", text_of(server.address)}, {"problem", problem_of(server)}});
  }
  report.fields["unreachable"] = std::move(silent);
  return unless_down(std::move(report), disorder ? disorder : why_down(store, cluster));
}

Report list_group(const Store& store) {
  const Cluster cluster = group_of(store);
  Report report;
  std::vector<std::vector<std::string>> rows{{"node", "replica", "kind", "peer address"}};
  Json members = Json::array();
  for (const Member& member : cluster.members) {
    rows.push_back({std::to_string(member.node.value), std::to_string(member.replica.value),
                    member.kind, address_of(cluster, member.node)});
    members.push_back(json_of(member, cluster));
  }
  report.text = table(rows);
  report.fields["members"] = std::move(members);
  return report;
}

void add_status_command(CLI::App& app, CommonFlags& flags, Report& report) {
  CLI::App* const status = app.add_subcommand(
      "status", "Show each member, and what is wrong; fails if the store cannot serve");
  add_common_flags(*status, flags);
  status->callback([&flags, &report] { report = with_session(flags, run_status); });

  CLI::App* const probe =
      app.add_subcommand("probe", "Run a health check; fails unless each named server passes it");
  const auto target = std::make_shared<std::string>("/readyz");
  probe->add_option("PATH", *target, "/livez or /readyz, with any query")
      ->check(check_probe)
      ->capture_default_str();
  add_common_flags(*probe, flags);
  probe->callback([&flags, &report, target] {
    report = with_session(flags, [&](Session& session) { return run_probe(session, *target); });
  });
}

}  // namespace plumbline::ctl
