#include "real/plumbctl/stores/partition/partitions.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "nodes/partition/placement/members.h"
#include "nodes/partition/placement/policy.h"
#include "real/plumbctl/members.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/table.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kListPatience = milliseconds(500);
constexpr Duration kRequestPatience = seconds(3);

partition::Client::Options partition_options(const Store& store, Duration patience) {
  partition::Client::Options options{.servers = {}, .attempt = patience, .store = store.identity()};
  // The registry's leader comes first, because a node that lags may not know what is missing.
  for (const ServerStatus& server : store.servers) {
    if (!server.status) continue;
    options.servers.insert(leads(*server.status) ? options.servers.begin() : options.servers.end(),
                           server.address);
  }
  return options;
}

Answer answer_of(const partition::Outcome& outcome) {
  using Fate = partition::Outcome::Fate;
  if (outcome.is_invalid) return {Outcome::kRefused, outcome.detail};
  switch (outcome.fate) {
    case Fate::kFailed: return {Outcome::kUnreachable, "nothing was done: " + outcome.detail};
    case Fate::kUnknown:
      return {Outcome::kUnknown, "it may have taken effect, or may yet: " + outcome.detail};
    case Fate::kAnswered: break;
  }
  Answer answer{.revision = outcome.response.etag()};
  if (outcome.response.status() == mkv::CONFLICT) {
    answer.outcome = Outcome::kRefused;
    answer.message = "the key has another value";
  }
  return answer;
}

void show_missing(const std::vector<mkv::Partition>& ranges, Report& report) {
  for (const mkv::Partition& one : ranges) {
    if (one.missing().empty()) continue;
    report.text += sentence_of(diagnosis::diagnose_range(one)) + "\n";
    report.fields["missing"].push_back(
        {{"id", one.id()},
         {"group", one.group()},
         {"nodes", std::vector(one.missing().begin(), one.missing().end())}});
  }
}

// Nodes without their data, whose members the registry has yet to replace.
std::set<NodeId> emptied_nodes(const Cluster& cluster) {
  std::set<NodeId> nodes;
  for (const Member& member : cluster.members) {
    if (member.status && member.status->group_identity() != cluster.identity)
      nodes.insert(member.node);
  }
  return nodes;
}

// A node knows only the leaders of its own replicas, so each node is asked.
void find_leaders(const Store& store, std::vector<mkv::Partition>& partitions) {
  std::map<std::uint32_t, mkv::Partition> led;  // by group
  for (const client::Server& server : reachable(store.servers)) {
    World& world = store.session.world();
    partition::Client node(world, {.servers = {server.address}});
    const Instant end = world.clock.now() + kListPatience * 2;
    for (const mkv::Partition& one :
         store.session.call([&](Yield& yield) { return node.list_ranges(yield, end); })) {
      if (one.leader() == server.node.value && one.term() > led[one.group()].term())
        led[one.group()] = one;
    }
  }
  for (mkv::Partition& one : partitions) {
    one.set_leader(led[one.group()].leader());
    one.set_term(std::max(one.term(), led[one.group()].term()));
  }
}

// Empty if the partition is as safe as its nodes allow.
std::string describe_risk(const mkv::Partition& one, const std::vector<client::Server>& running) {
  std::string silent;
  int answering = 0;
  for (const mkv::Node& node : one.nodes()) {
    const bool runs =
        std::ranges::count(running, NodeId(node.number()), &client::Server::node) != 0;
    answering += runs ? 1 : 0;
    // The node of a missing replica may be a former member, which must stay down.
    const bool is_missing =
        std::count(one.missing().begin(), one.missing().end(), node.number()) != 0;
    if (!runs && !is_missing) silent += (silent.empty() ? "" : ",") + std::to_string(node.number());
  }
  if (2 * answering <= one.nodes_size() && !silent.empty())
    return "unavailable; start node " + silent;
  if (!silent.empty()) return "the replica on node " + silent + " does not answer";
  const bool may_grow = one.policy() == mkv::RAFT || one.policy() == mkv::TWO_PHASE;
  if (!may_grow || one.nodes_size() > 1 || running.size() < 3) return "";
  return "only one copy; unless the planner adds more, run `plumbctl partition move ID --nodes "
         "A,B,C`";
}

// One line for each kind of risk, because a store may have thousands of partitions.
void show_risks(const Store& store, const std::vector<mkv::Partition>& partitions, Report& report) {
  constexpr std::size_t kNamedMax = 10;
  const std::vector<client::Server> running = reachable(store.servers);
  std::map<std::string, std::vector<std::uint64_t>> risks;
  for (const mkv::Partition& one : partitions) {
    if (one.id() != 0 && !one.nodes().empty())
      risks[describe_risk(one, running)].push_back(one.id());
  }
  risks.erase("");
  for (const auto& [risk, ids] : risks) {
    report.text += ids.size() == 1 ? "partition " : "partitions ";
    for (std::size_t i = 0; i < std::min(ids.size(), kNamedMax); ++i)
      report.text += (i == 0 ? "" : ",") + std::to_string(ids[i]);
    if (ids.size() > kNamedMax)
      report.text += " and " + std::to_string(ids.size() - kNamedMax) + " more";
    report.text += ": " + risk + "\n";
    report.fields["risks"].push_back({{"problem", risk}, {"ids", ids}});
  }
}

class PartitionedKeys final : public Keys {
 public:
  explicit PartitionedKeys(const Store& store)
      : session_(store.session),
        client_(session_.world(), partition_options(store, kPatience)),
        has_silent_(reachable(store.servers).size() < store.servers.size()) {}

  Answer get(const Bytes& key, bool stale) override {
    if (stale) return {Outcome::kRefused, "a partitioned store has no stale reads"};
    const partition::Outcome outcome =
        session_.call([&](Yield& yield) { return client_.get(yield, key, session_.deadline()); });
    Answer answer = answer_of(outcome);
    if (outcome.response.status() == mkv::SUCCESS) answer.value = outcome.response.value();
    return answer;
  }
  Answer put(const Bytes& key, const Bytes& value) override { return upsert(key, value, {}); }
  Answer remove(const Bytes& key) override {
    mkv::RemoveRequest request;
    request.set_key(key);
    return write(key,
                 [&](Yield& yield) { return client_.remove(yield, request, session_.deadline()); });
  }
  Answer compare_and_swap(const Bytes& key, const std::optional<Bytes>& expected,
                          const Bytes& value) override {
    Answer present = get(key, /*stale=*/false);
    if (present.outcome != Outcome::kDone) return present;
    if (present.value == expected) return upsert(key, value, present.value ? present.revision : 0);
    return {Outcome::kRefused, "the key has another value", present.revision, present.value};
  }

 private:
  Answer upsert(const Bytes& key, const Bytes& value, std::optional<std::uint64_t> etag) {
    mkv::UpsertRequest request;
    mkv::Item& item = *request.add_items();
    item.set_key(key);
    item.set_value(value);
    if (etag) item.set_etag(*etag);
    return write(key,
                 [&](Yield& yield) { return client_.upsert(yield, request, session_.deadline()); });
  }

  // A write is not repeated, so one server has all the time to answer it. The nodes may still name
  // a silent one as the leader. A read can be repeated, so it looks for the leader first.
  Answer write(const Bytes& key, const std::function<partition::Outcome(Yield&)>& send) {
    Answer read = has_silent_ ? get(key, /*stale=*/false) : Answer();
    if (read.outcome != Outcome::kDone) return read;
    client_.set_attempt(session_.deadline() - Instant());
    return answer_of(session_.call(send));
  }

  Session& session_;
  partition::Client client_;
  const bool has_silent_;
};

}  // namespace

std::unique_ptr<Keys> partitioned_keys(const Store& store) {
  return std::make_unique<PartitionedKeys>(store);
}

// A partition that keeps at least half of its replicas has each acknowledged write.
std::string partitions_lost_with(const Store& store, NodeId node) {
  Session& session = store.session;
  partition::Client client(session.world(), partition_options(store, kRequestPatience));
  const std::vector<mkv::Partition> all =
      session.call([&](Yield& yield) { return client.list_ranges(yield, session.deadline()); });
  if (all.empty() || !all.back().end().empty())
    throw Failure{Outcome::kUnreachable, "no server has listed the partitions in time"};
  std::string names;
  for (const mkv::Partition& one : all) {
    const auto has_node = [node](const auto& nodes) {
      return std::count(nodes.begin(), nodes.end(), node.value) != 0;
    };
    const bool is_listed =
        std::any_of(one.nodes().begin(), one.nodes().end(),
                    [node](const mkv::Node& own) { return own.number() == node.value; });
    const bool is_missing = has_node(one.missing());
    const int left = one.nodes_size() - one.missing_size() - (is_missing ? 0 : 1);
    if (!is_listed || (is_missing && !has_node(one.awaited())) || 2 * left >= one.nodes_size())
      continue;
    names += names.empty() ? "" : ", ";
    names += one.id() != 0 ? "partition " + std::to_string(one.id())
                           : "vacant group " + std::to_string(one.group());
  }
  return names;
}

Report control_failure(const http2::Reply& reply) {
  using http2::GrpcCode;
  const std::string& why = reply.status.message;
  if (reply.unprocessed)
    return {Outcome::kUnreachable, "no control service can be reached: " + why};
  switch (reply.status.code) {
    case GrpcCode::kUnauthenticated: return {Outcome::kRefused, why + " as PLUMBCTL_TOKEN"};
    case GrpcCode::kUnimplemented: return {Outcome::kRefused, why + "; upgrade all nodes"};
    case GrpcCode::kInvalidArgument:
    case GrpcCode::kNotFound:
    case GrpcCode::kAlreadyExists:
    case GrpcCode::kAborted: return {Outcome::kRefused, why};
    case GrpcCode::kResourceExhausted:
    case GrpcCode::kFailedPrecondition: return {Outcome::kUnreachable, why};
    default: return {Outcome::kUnknown, why + "; see plumbctl partition list"};
  }
}

Report with_partitions(Session& session,
                       const std::function<Report(Yield&, partition::Client&)>& command) {
  const Store store = find_store(session, Need::kAnyServer, kListPatience);
  if (store.kind != &kind_named("partition"))
    return {Outcome::kRefused, "only a store of plumbd partition has partitions"};
  partition::Client::Options options = partition_options(store, kRequestPatience);
  options.token = session.token();
  partition::Client client(session.world(), std::move(options));
  return session.call([&](Yield& yield) { return command(yield, client); });
}

void show_partitions(const std::vector<mkv::Partition>& partitions, Report& report) {
  const auto cell = [](const std::string& text) { return text.empty() ? "-" : printable(text); };
  std::vector<std::vector<std::string>> rows{
      {"partition", "start", "end", "policy", "nodes", "leader", "change", "pin"}};
  report.fields["partitions"] = nlohmann::ordered_json::array();
  for (const mkv::Partition& one : partitions) {
    if (one.id() == 0) continue;
    const char* const policy =
        mkv::Policy_IsValid(one.policy()) ? placement::guarantee_of(one.policy()).name : "unknown";
    const char* const pin = one.pin() == mkv::FREE ? "" : one.pin() == mkv::CUT ? "cut" : "placed";
    std::vector<std::uint32_t> nodes;
    std::string nodes_text;
    for (const mkv::Node& node : one.nodes()) {
      nodes_text += (nodes.empty() ? "" : ",") + std::to_string(node.number());
      nodes.push_back(node.number());
    }
    rows.push_back({std::to_string(one.id()), cell(one.start()), cell(one.end()), policy,
                    cell(nodes_text), one.leader() == 0 ? "-" : std::to_string(one.leader()),
                    cell(one.change()), cell(pin)});
    nlohmann::ordered_json fields{{"id", one.id()}};
    add_bytes(fields, "start", one.start(), false);
    add_bytes(fields, "end", one.end(), false);
    fields.update({{"policy", policy},
                   {"stages", std::vector(one.stages().begin(), one.stages().end())},
                   {"nodes", nodes},
                   {"leader", one.leader()},
                   {"term", one.term()},
                   {"change", one.change()},
                   {"pin", pin}});
    report.fields["partitions"].push_back(std::move(fields));
  }
  report.text += table(rows);
  show_missing(partitions, report);
}

Report describe_partitions(const Store& store, std::vector<mkv::Partition> partitions) {
  Report report;
  find_leaders(store, partitions);
  show_partitions(partitions, report);
  show_risks(store, partitions, report);
  return report;
}

Report partitioned_status(const Store& store) {
  Session& session = store.session;
  partition::Client client(session.world(), partition_options(store, kRequestPatience));
  std::vector<mkv::Partition> partitions =
      session.call([&](Yield& yield) { return client.list_ranges(yield, session.deadline()); });
  const std::set<NodeId> emptied = emptied_nodes(group_of(store));
  for (mkv::Partition& one : partitions) {
    for (const mkv::Node& node : one.nodes()) {
      if (emptied.contains(NodeId(node.number())) &&
          std::count(one.missing().begin(), one.missing().end(), node.number()) == 0) {
        one.add_missing(node.number());
        one.add_awaited(node.number());
      }
    }
  }
  Report report = group_status(store);
  Report ranges = describe_partitions(store, std::move(partitions));
  if (client.is_planner_paused()) {
    ranges.text +=
        "the planner is paused, and rebuilds nothing; `plumbctl partition resume` turns it on\n";
    ranges.fields["planner"] = "paused";
  }
  (report.outcome == Outcome::kDone ? report.text : report.details) += "\n" + ranges.text;
  report.fields.update(ranges.fields);
  return report;
}

}  // namespace plumbline::ctl
