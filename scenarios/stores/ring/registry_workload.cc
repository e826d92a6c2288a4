#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "network/http1/server.h"
#include "network/http2/client.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/discovery/registration.h"
#include "nodes/world/address.h"
#include "scenarios/stores/raft/front_visit.h"
#include "scenarios/stores/ring/judging_client.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"

namespace plumbline::scenarios {
namespace {

// Uses the discovery as the processes of another service would: it registers them, takes their
// health checks and pushes, and proposes records for their ring. Only for the simulator.
class RegistryClient final : public JudgingClient {
 public:
  explicit RegistryClient(ClientContext context)
      : JudgingClient(context, discovery_servers(context.scenario, context.servers), kDiscoveryKey),
        address_{"c" + std::to_string(context.slot.id), 80},
        http_(context.world) {
    http_.add("GET", "/healthy", [](Yield&, const Request&) { return http1::Response(); });
    http_.add("POST", "/" + own_name(), [this](Yield&, const Request& request) {
      const auto pushed = discovery::decode_registration(request.body);
      require(pushed && pushed->service == own_name(), "then it pushes another service's process");
      if (pushed && pushed->meta.contains("tag")) pushed_.insert(pushed->meta.at("tag"));
      return http1::Response();
    });
    context.world.tasks.spawn("registry.listen", [this](Yield& yield) {
      const auto listener = context_.world.streams.listen(address_);
      if (!listener) return;
      while (auto stream = (*listener)->accept(yield)) http_.serve(std::move(*stream));
    });
  }

 private:
  using Request = http1::Request;

  void act(Yield& yield) override {
    const std::string host = one_in(2) ? "healthy" : "broken";
    switch (below(8)) {
      case 0:
      case 1: add(yield, host); break;
      case 2: remove(yield, host); break;
      case 3: send_bad_request(yield); break;
      case 4: return restore(yield);
      default: return propose(yield);
    }
    choose_server();
    list(yield);
  }

  // Only the host "healthy" has a route for its health checks.
  discovery::Registration registration_of(const std::string& host) const {
    const std::string url = "http://" + text_of(address_) + "/";
    return {host, own_name(), url + host, url + own_name(), {{"tag", std::to_string(tag_)}}, true};
  }

  bool add(Yield& yield, const std::string& host) {
    ++tag_;
    const Request request{"POST", "/node", "", {}, encode(registration_of(host))};
    const auto reply = expect(yield, request, {200, 409, 504});
    hosts_[host].note_write(std::to_string(tag_), reply);
    return reply.status == 200;
  }

  void remove(Yield& yield, const std::string& host) {
    const Request request{"DELETE", "/node/" + registration_of(host).id()};
    hosts_[host].note_write(std::nullopt, expect(yield, request, {200, 409, 504}));
  }

  // Returns the state of each own host.
  std::map<std::string, std::string> list(Yield& yield) {
    const bool of_all = one_in(2);
    const auto reply = expect(yield, {"GET", of_all ? "/node" : "/node/" + own_name()}, {200, 504});
    if (reply.status != 200) return {};
    std::map<std::string, std::string> states;
    std::map<std::string, OwnValue::Value> tags;
    for (const auto& one : parse_json_text(reply.body)) {
      if (one.value("ServiceName", "") != own_name()) {
        require(of_all, "it lists another service");
        continue;
      }
      states[one.value("Hostname", "")] = one.value("State", "");
      tags[one.value("Hostname", "")] =
          one.value("Meta", nlohmann::json::object()).value("tag", "");
    }
    for (const auto& [host, tag] : hosts_) {
      require(tag.may_be(tags[host]), "that is not the last registration of " + host);
    }
    return states;
  }

  Request put_of(const std::string& service, std::uint64_t ring, std::uint64_t epoch) {
    hash_ring::Record record =
        hash_ring::first_record(ring, {}, {{NodeId(1), std::to_string(++tag_)}});
    record.epoch = epoch;
    return {"PUT", "/ring/" + service, "", {}, ring::encode(record)};
  }

  // Two successors of the stored record race, at two members.
  void propose(Yield& yield) {
    const auto reply = expect(yield, {"GET", "/ring/" + own_name()}, {200, 204, 504});
    if (reply.status != 200 && reply.status != 204) return;
    const std::uint64_t epoch = ring::decode_record(reply.body).value_or(hash_ring::Record()).epoch;
    require(records_.upper_bound(epoch) == records_.end(), "it has had a later epoch");
    note_record(epoch, reply.body);
    Request rival = put_of(own_name(), 1, epoch + 1);
    rival.headers = {{"x-api-key", kDiscoveryKey}};
    World& world = context_.world;
    fiber::Event ended;
    int status = 0;
    world.tasks.spawn("registry.rival", [&, address = server().address](Yield& own) {
      status = http1::ask(own, world, address, rival, world.clock.now() + seconds(2)).status;
      ended.set();
    });
    choose_server();
    const Request own = put_of(own_name(), 1, epoch + 1);
    if (expect(yield, own, {200, 409, 504}).status == 200) note_record(epoch + 1, own.body);
    ended.wait(yield);
    if (status == 200) note_record(epoch + 1, rival.body);
  }

  void note_record(std::uint64_t epoch, const Bytes& record) {
    require(records_.emplace(epoch, record).first->second == record,
            "it has accepted two records for epoch " + std::to_string(epoch));
  }

  // Goes through the rules for a record under a new name, until an outcome is unknown.
  void restore(Yield& yield) {
    struct Step {
      std::uint64_t ring;
      std::uint64_t epoch;
      bool restores;
      int status;
    };
    constexpr Step kSteps[] = {{1, 5, false, 409}, {1, 5, true, 200},  {1, 4, true, 409},
                               {1, 5, false, 409}, {1, 7, false, 409}, {2, 6, false, 409},
                               {1, 1, false, 409}, {2, 3, true, 200},  {2, 4, false, 200}};
    const std::string service = own_name() + "-" + std::to_string(++tag_);
    for (const Step& step : kSteps) {
      Request request = put_of(service, step.ring, step.epoch);
      if (step.restores) request.query = "restore=true";
      if (expect(yield, request, {step.status, 504}).status != step.status) return;
    }
  }

  void send_bad_request(Yield& yield) {
    auto object = parse_json_text(encode(registration_of("healthy")));
    const std::pair<const char*, nlohmann::json> fields[] = {{"Hostname", ""},
                                                             {"ServiceName", 1},
                                                             {"HealthEndpoint", "no URL"},
                                                             {"UpdEndpoint", "http://"},
                                                             {"Meta", {{"tag", 1}}}};
    const auto& [name, value] = fields[below(std::size(fields))];
    object[name] = value;
    switch (below(6)) {
      case 0: expect(yield, {"POST", "/node", "", {}, Bytes((16U << 10) + 1, ' ')}, {413}); break;
      case 1: expect(yield, put_of(own_name(), 1, 0), {400}); break;
      case 2: expect(yield, {"DELETE", "/ring/" + own_name()}, {501}); break;
      case 3: return expect_forbidden(yield, {"DELETE", "/node/" + registration_of("broken").id()});
      default: expect(yield, {"POST", "/node", "", {}, dump_json(object)}, {400});
    }
  }

  void end(Yield& yield) override {
    if (servers_.empty() || !nodes_with_staying_faults(context_.scenario).empty()) return;
    insist(yield, "it must push a registration to the other process of the service", [&] {
      choose_server();
      if (!add(yield, "healthy") || !add(yield, "broken")) return false;
      sleep(yield, milliseconds(200));
      return pushed_.contains(std::to_string(tag_));
    });
    insist(yield, "it must list a process as down exactly if its health check fails", [&] {
      auto states = list(yield);
      return !states.empty() && states["healthy"] != "down" && states["broken"] != "up";
    });
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      choose_server(i);
      insist(yield, "each member must take a registration", [&] { return add(yield, "healthy"); });
      FrontVisit(context_, server()).check_empty_requests(yield, kDiscoveryKey);
    }
    insist(yield, "it must list its members with their addresses",
           [&] { return lists_its_members(yield); });
    if (context_.scenario.option("http") == 0) return;  // they have no address to register
    insist(yield, "the nodes of the ring must register", [&] {
      const auto reply = expect(yield, {"GET", "/node/ring"}, {200, 504});
      return reply.status == 200 && !parse_json_text(reply.body).empty();
    });
  }

  bool lists_its_members(Yield& yield) {
    http2::Client grpc(context_.world, server().address);
    const http2::Reply reply =
        grpc.call(yield, "/etcdserverpb.Cluster/MemberList", {}, {deadline()});
    return std::ranges::all_of(servers_, [&](const Server& member) {
      return reply.message.find(text_of(member.address)) != Bytes::npos;
    });
  }

  const Address address_;
  http1::Server http_;
  std::uint64_t tag_ = 0;                   // makes each registration and record unique
  std::map<std::string, OwnValue> hosts_;   // their tags
  std::set<std::string> pushed_;            // tags
  std::map<std::uint64_t, Bytes> records_;  // by epoch
};

}  // namespace

std::unique_ptr<Node> make_registry_client(ClientContext context) {
  return std::make_unique<RegistryClient>(context);
}

}  // namespace plumbline::scenarios
