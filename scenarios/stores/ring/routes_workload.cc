#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/http1/effect.h"
#include "nodes/base/base64.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/options.h"
#include "scenarios/stores/ring/judging_client.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"

namespace plumbline::scenarios {
namespace {

// Sends each route and field of a ring's node, valid and invalid. It has keys of its own, with odd
// names and sizes, so it knows which values they may have. In the end each member must serve it.
class RoutesClient final : public JudgingClient {
 public:
  explicit RoutesClient(ClientContext context)
      : JudgingClient(context, ring_servers(context.scenario, context.servers),
                      ring_api_key(context.scenario)) {}

 private:
  using Request = http1::Request;

  static std::string path_of(const Bytes& key) { return "/kv/" + encode_percent(key); }
  static Request put_of(const Bytes& key, const Bytes& value) {
    const nlohmann::json object = {{"key", key}, {"value", encode_base64(value)}};
    return {.method = "POST", .path = "/kv", .body = dump_json(object)};
  }

  void act(Yield& yield) override {
    const std::vector<Bytes> endings = {"", "/a//b/", " %2F+?#\"\\\xc3\xa9", Bytes(1, '\0')};
    Bytes key = own_name() + endings[below(endings.size())];
    if (one_in(20)) key.resize(ring::kKeyBytesMax, 'k');
    switch (below(8)) {
      case 0: write(yield, key, std::nullopt); break;
      case 1: write(yield, key, one_in(3) ? Bytes() : draw_value()); break;
      case 2: write(yield, key, draw_value()); break;
      case 3: return read_copy(yield, key);
      case 4: return ask_about_node(yield);
      case 5: return send_bad_request(yield, key);
      default: send_refused(yield, key);
    }
    choose_server();
    read(yield, key);
  }

  Bytes draw_value() {
    Bytes value = std::to_string(below(UINT32_MAX));
    for (std::uint64_t left = below(6); left > 0; --left) value += static_cast<char>(below(256));
    return value;
  }

  bool write(Yield& yield, const Bytes& key, const std::optional<Bytes>& value) {
    Request request = value ? put_of(key, *value) : Request{"DELETE", path_of(key)};
    request.headers = {{"x-processed-on", "proxy, " + name_of(server().node) + "0"}};
    const auto reply = expect(yield, request, {200, 503, 504, value ? 507 : 200});
    require(reply.status != 503 || !http1::leaves_doubt(reply), "it must have Plum-Executed: no");
    keys_[key].note_write(value, reply);
    return reply.status == 200;
  }

  bool read(Yield& yield, const Bytes& key) {
    const bool has_value = below(4) != 0;
    const std::string path = key.ends_with('/') && one_in(2) ? "/kv/" + key : path_of(key);
    const auto reply =
        expect(yield, {"GET", path, has_value ? "" : "no-value=true"}, {200, 404, 503});
    if (reply.status == 404) require(keys_[key].may_be(std::nullopt), "the key has a value");
    if (reply.status != 200) return reply.status == 404;
    const auto object = object_in(reply);
    require(object.value("key", "") == key && object.contains("value") == has_value,
            "it must have the key, and the value unless that was declined");
    require(has_value ? keys_[key].may_be(decode_base64(object.value("value", "")))
                      : keys_[key].may_exist(),
            "that is not the last value written");
    check_date(object.value("modified", std::int64_t{0}));
    return true;
  }

  void check_date(std::int64_t modified) {
    const Scenario& scenario = context_.scenario;
    if (std::ranges::count(scenario.faults, FaultKind::kClockStep, &Fault::kind) > 0) return;
    const Duration off =
        seconds(std::abs(modified - context_.world.clock.wall().ns / seconds(1).ns));
    require(off <= milliseconds(2 * (scenario.clock.offset_ms_max.low + scenario.duration_ms)),
            "no clock has had that time");
  }

  void read_copy(Yield& yield, const Bytes& key) {
    const auto reply = expect(yield, {"GET", "/copies/" + encode_percent(key)}, {200, 404});
    if (reply.status != 200) return;
    require(keys_[key].may_have_been(decode_base64(object_in(reply).value("value", "?"))),
            "the key has never had that value");
  }

  // Well-formed requests that must have no effect.
  void send_refused(Yield& yield, const Bytes& key) {
    const std::vector<Request> requests = {
        put_of(key, "refused"), {"DELETE", path_of(key)}, {"GET", path_of(key)},
        {"GET", "/copies"},     {"GET", "/copies/k"},     {"GET", "/status"},
        {"GET", "/metrics"},    {"GET", "/ring"},         {"DELETE", "/members/99"}};
    if (below(3) != 0) return expect_forbidden(yield, requests[below(requests.size())]);
    Request request = requests[below(3)];
    request.headers = {{"x-processed-on", (one_in(2) ? "proxy, " : "") + name_of(server().node)}};
    expect(yield, request, {508});
  }

  void send_bad_request(Yield& yield, const Bytes& key) {
    const Bytes long_key(ring::kKeyBytesMax + 1, 'k');
    const int of_peers = context_.scenario.option("http") == 2 ? 400 : 501;
    const int of_stranger = context_.scenario.option("discovery") == 0 ? 409 : 404;
    const std::vector<std::pair<Request, std::set<int>>> cases = {
        {{"GET", "/kv/"}, {400}},
        {{"DELETE", "/kv/"}, {400}},
        {put_of("", "refused"), {400}},
        {{"POST", "/kv", "", {}, R"({"key":"k"})"}, {400}},
        {{"POST", "/kv", "", {}, R"({"key":"k","value":"*"})"}, {400}},
        {{"POST", "/kv", "", {}, R"({"key":[[1]],"value":""})"}, {400}},
        {{"POST", "/kv", "", {}, "{"}, {400}},
        {put_of(long_key, "refused"), {413}},
        {{"GET", path_of(long_key)}, {413}},
        {{"DELETE", path_of(long_key)}, {413}},
        {{"PUT", path_of(key)}, {501}},
        {{"POST", "/peer/1", "", {}, "too short"}, {of_peers}},
        {{"POST", "/peer/x"}, {of_peers}},
        {{"POST", "/refill"}, {400}},
        {{"POST", "/refill", "accept_loss=true"}, {409, 503}},
        {{"DELETE", "/members/x"}, {400}},
        {{"DELETE", "/members/99", "epoch=x"}, {400}},
        {{"DELETE", "/members/99"}, {of_stranger, 503}},
        {{"DELETE", "/members/" + std::to_string(server().node.value), "epoch=0"}, {409, 503}}};
    const auto& [request, statuses] = cases[below(cases.size())];
    expect(yield, request, statuses);
    if (of_peers == 400) expect_forbidden(yield, {"POST", "/peer/1"});
  }

  void ask_about_node(Yield& yield) {
    switch (below(6)) {
      case 0: expect(yield, {"GET", "/health", "", {{"x-api-key", "none"}}}, {200}); break;
      case 1: expect(yield, {"POST", "/updateMe", "", {{"x-api-key", "none"}}}, {200}); break;
      case 2: expect(yield, {"GET", "/livez"}, {200}); break;
      case 3: return ask_for_metrics(yield);
      default: compare_status_with_record(yield);
    }
  }

  void ask_for_metrics(Yield& yield) {
    const auto reply = expect(yield, {"GET", "/metrics"}, {200});
    if (reply.status != 200) return;
    for (const std::string part : {"controller", "processor"}) {
      const auto count = [&](const std::string& name) -> std::int64_t {
        const std::string begin = "\nring_" + name + "_total{part=\"" + part + "\"} ";
        const std::size_t at = reply.body.find(begin);
        require(at != Bytes::npos, "it lacks the count of " + name);
        return at == Bytes::npos ? 0 : std::strtoll(&reply.body[at + begin.size()], nullptr, 10);
      };
      require(
          count("hits") + count("misses") + count("writes") + count("errors") <= count("requests"),
          "the " + part + " counts more answers than requests");
    }
  }

  void compare_status_with_record(Yield& yield) {
    const auto bytes = expect(yield, {"GET", "/ring"}, {200, 503});
    if (bytes.status != 200) return;
    const auto record = ring::decode_record(bytes.body);
    require(record.has_value(), "that is no record");
    const auto status = object_in(expect(yield, {"GET", "/status"}, {200, 503}));
    // The disk of another ring may have another record under the same epoch.
    if (!record || status.value("epoch", std::uint64_t{0}) != record->epoch ||
        status.value("ring", "") != hex16(record->identity)) {
      return;
    }
    std::set<NodeId> nodes;
    for (const auto& member : status.value("members", nlohmann::json::array())) {
      const NodeId node(member.value("node", 0U));
      nodes.insert(node);
      require((member.value("state", "") == "leaving") == !find_member(record->wanted, node),
              "the record has another state for " + name_of(node));
    }
    require(nodes == record->nodes() && status.value("step", "") == name_of(record->step) &&
                status.value("node", 0U) == server().node.value,
            "it differs from the record");
  }

  void end(Yield& yield) override {
    const std::set<NodeId> outside = nodes_with_staying_faults(context_.scenario);
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      choose_server(i);
      const bool is_outside = outside.contains(server().node);
      insist(yield,
             "a member must serve reads and writes exactly if it is ready, and be ready "
             "unless a fault on it stays",
             [&] { return serves_as_promised(yield, is_outside); });
    }
    if (outside.empty() && one_in(40)) write_largest_value(yield);
  }

  bool serves_as_promised(Yield& yield, bool is_outside) {
    const auto status = expect(yield, {"GET", "/status"}, {200, 503});
    const auto members = object_in(status).value("members", nlohmann::json::array());
    const bool is_member = std::any_of(members.begin(), members.end(), [&](const auto& member) {
      return member.value("node", 0U) == server().node.value;
    });
    if (!is_member) return true;
    const bool is_ready = expect(yield, {"GET", "/readyz"}, {200, 503}).status == 200;
    if (!is_ready) return is_outside;
    // On its bad links, a node may be ready and yet run out of time.
    if (is_outside && !has_staying(FaultKind::kPartition)) return true;
    if (!is_outside && !reaches_discovery(yield)) return false;
    const Bytes key = own_name() + "-" + std::to_string(below(4));
    return write(yield, key, draw_value()) && read(yield, key);
  }

  // A node asks the discovery before it refuses a removal. A majority of that must be enough.
  bool reaches_discovery(Yield& yield) {
    const std::int64_t members = context_.scenario.option("discovery");
    const auto lost = std::ranges::count_if(nodes_with_staying_faults(context_.scenario),
                                            [&](NodeId node) { return node.value <= members; });
    return 2 * lost >= members ||
           expect(yield, {"DELETE", "/members/99"}, {404, 503}).status == 404;
  }

  bool has_staying(FaultKind kind) const {
    return std::ranges::any_of(context_.scenario.faults, [&](const Fault& fault) {
      return fault.stays && fault.kind == kind;
    });
  }

  void write_largest_value(Yield& yield) {
    choose_server();
    expect(yield, put_of(own_name(), Bytes(ring::kValueBytesMax + 1, 'v')), {413});
    write(yield, own_name(), Bytes(ring::kValueBytesMax, 'v'));
    read(yield, own_name());
    write(yield, own_name(), Bytes());
  }

  std::map<Bytes, OwnValue> keys_;
};

}  // namespace

std::unique_ptr<Node> make_routes_client(ClientContext context) {
  return std::make_unique<RoutesClient>(context);
}

}  // namespace plumbline::scenarios
