#include <optional>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "nodes/base/why.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/routes.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/peers.h"
#include "nodes/ring/repair.h"

namespace plumbline::ring::routes {
namespace {

using nlohmann::json;

constexpr std::size_t kListChunkBytes = 64u << 10;

const char* no_ring_yet() { return because(why::kNoRing, "this node does not know the ring yet"); }

bool is_whole(const LocalKVRepo& local) { return local.is_trusted() && local.state().whole; }

const char* describe_disk(const LocalKVRepo& local) {
  if (local.is_full()) return "full";
  if (!local.state().whole) return "filling";
  return local.is_trusted() ? "ok" : "checking";
}

json describe_member(const Node& node, NodeId id) {
  const hash_ring::Record& record = node.local().record();
  const hash_ring::Member* const wanted = find_member(record.wanted, id);
  const hash_ring::Member* const present = find_member(record.members, id);
  const hash_ring::Member& member = wanted    ? *wanted
                                    : present ? *present
                                              : *find_member(record.next, id);
  json object;
  object["node"] = id.value;
  object["name"] = member.name;
  object["weight"] = member.weight;
  object["state"] = !wanted ? "leaving" : present ? "member" : "joining";
  object["reachable"] = id == node.options().self.node || node.repair().is_reachable(id);
  object["whole"] =
      id == node.options().self.node ? is_whole(node.local()) : node.repair().is_serving(id);
  object["ignored"] = node.peers().is_ignored(id);
  if (const std::uint32_t protocol = node.peers().protocol_of(id)) object["protocol"] = protocol;
  return object;
}

std::string describe_copy(const Node& node, const Entry& entry, std::uint64_t digest) {
  json object;
  object["key"] = encode_percent(entry.key);
  object["deleted"] = !entry.copy.value;
  object["digest"] = hex16(digest);
  for (const NodeId owner : node.local().plan_of(entry.key).readers.nodes) {
    object["owners"].push_back(owner.value);
  }
  return dump_json(object) + "\n";
}

// Each field is present only if it applies.
void add_troubles(Node& node, json& status) {
  const hash_ring::Lack lack = node.repair().lack();
  if (lack >= hash_ring::Lack::kData && node.local().is_durable())
    status["lacks"] = lack == hash_ring::Lack::kData ? "data" : "backup";
  if (node.local().state().is_back) status["back"] = true;
  if (node.local().is_restored()) status["restored"] = true;
  if (node.local().is_created()) status["created"] = true;
  if (node.peers().rival() != 0) status["rival"] = hex16(node.peers().rival());
  if (const auto awaited = node.peers().find_awaited()) status["awaited"] = *awaited;
  for (const std::uint64_t ring : node.peers().other_rings())
    status["other_rings"].push_back(hex16(ring));
  if (!node.local().abandoned().empty()) status["aside"] = node.local().abandoned();
  if (node.membership().is_displaced()) status["displaced"] = true;
  if (node.membership().discovery_lacks_record()) status["discovery_lacks_record"] = true;
}

int status_of(Errc code) {
  switch (code) {
    case Errc::kNotFound: return 404;
    case Errc::kInvalid:
    case Errc::kExists: return 409;
    case Errc::kRefused: return 503;
    default: return 504;
  }
}

}  // namespace

Response get_status(Yield& /*yield*/, Node& node, const Request& /*request*/) {
  const LocalKVRepo& local = node.local();
  if (local.stamp() == 0) {
    Response refusal = refuse(503, no_ring_yet());
    json body{{"message", no_ring_yet()}, {"waiting_node", node.options().self.node.value}};
    if (node.membership().may_have_ring()) body["may_have_ring"] = true;
    refusal.body = dump_json(body);
    return refusal;
  }
  const quorum::Owners& owners = local.layout().ranges().front().plan.readers;
  json object;
  object["node"] = node.options().self.node.value;
  object["epoch"] = local.record().epoch;
  object["step"] = name_of(local.record().step);
  object["disk"] = describe_disk(local);
  object["whole"] = is_whole(local);
  object["protocol"] = node.options().protocol;
  object["ring_protocol"] = local.record().protocol;
  if (local.record().identity != 0) object["ring"] = hex16(local.record().identity);
  object["joined"] = local.state().joined;
  add_troubles(node, object);
  object["pairs"] = local.digests().totals().pairs;
  object["counting"] = !local.digests().is_complete();
  object["copies"] = owners.nodes.size();
  object["read_quorum"] = owners.quorums.read;
  object["write_quorum"] = owners.quorums.write;
  for (const NodeId id : local.record().nodes())
    object["members"].push_back(describe_member(node, id));
  return answer_json(dump_json_lossy(object));
}

Response get_metrics(Yield& /*yield*/, Node& node, const Request& /*request*/) {
  return {.content_type = "text/plain; version=0.0.4", .body = to_text(node.metrics())};
}

Response get_record(Yield& /*yield*/, Node& node, const Request& /*request*/) {
  if (node.local().stamp() == 0) return refuse(503, no_ring_yet());
  return {.content_type = "application/x-protobuf", .body = encode(node.local().record())};
}

Response list_copies(Yield& /*yield*/, Node& node, const Request& /*request*/) {
  const auto list = [&node](Yield& yield, http1::WriteBody write) {
    std::string lines;
    bool is_open = true;
    node.local().get_all_no_value(yield, [&](const Entry& entry, std::uint64_t digest) {
      lines += describe_copy(node, entry, digest);
      if (lines.size() >= marks::limit("ring.short_chunk", kListChunkBytes, 1))
        is_open = write(std::exchange(lines, {}));
      return is_open;
    });
    return is_open && write(lines);
  };
  return {.content_type = "application/x-ndjson", .chunks = list};
}

Response refill(Yield& /*yield*/, Node& node, const Request& request) {
  if (parameter_of(request, "accept_loss") != "true")
    return refuse(400, "write it as /refill?accept_loss=true");
  if (node.local().stamp() == 0) return refuse(503, no_ring_yet());
  return node.repair().accept_loss() ? Response() : refuse(409, "this node waits for no lost data");
}

Response remove_member(Yield& yield, Node& node, const Request& request) {
  const auto member = parse_number<std::uint32_t>(request.arguments[0]);
  const auto epoch = parse_number<std::uint64_t>(parameter_of(request, "epoch").value_or(""));
  const bool is_forced = parameter_of(request, "force") == "true";
  if (!member || (!request.query.empty() && !epoch && request.query != "force=true")) {
    return refuse(400, "write it as /members/NODE or /members/NODE?epoch=EPOCH, with numbers");
  }
  const Status begun = node.membership().remove(yield, NodeId(*member), epoch, is_forced);
  return begun ? Response() : refuse(status_of(begun.error().code), begun.error().detail);
}

}  // namespace plumbline::ring::routes
