#include "real/plumbd/stores/ring/ring_joining.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iterator>
#include <memory>
#include <sstream>

#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/node.h"
#include "nodes/service/diagnosis/report.h"
#include "nodes/service/front/front.h"
#include "nodes/service/startup/cluster_choice.h"
#include "real/asio/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "real/asio/typed_file.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/replace_file.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

constexpr const char* kJoinedFile = "JOINED";
constexpr Duration kReservePatience = seconds(10);
constexpr Duration kRingStatusPatience = seconds(2);
constexpr Duration kGreetingPatience = milliseconds(500);

// Calls `visit` with the name and the field of each setting that a new node takes over.
void visit_shared_settings(auto& flags, const auto& visit) {
  visit("cluster", flags.options.cluster);
  visit("service", flags.options.service);
  visit("copies", flags.options.copies);
  visit("read_quorum", flags.options.read_quorum);
  visit("write_quorum", flags.options.write_quorum);
  visit("points", flags.options.points);
  visit("merger", flags.merger);
}

http1::Response answer_join(Yield& yield, ring::Node& node, const RingFlags& flags,
                            const http1::Request& request) {
  if (auto refusal = ring::check_access(request, flags.options.api_key)) return *refusal;
  const auto address = parse_address(ring::parameter_of(request, "peer").value_or(""));
  if (!address) return ring::refuse(400, "write it as /members?peer=HOST:PORT");
  const Result<NodeId> number = node.membership().reserve(yield, text_of(*address));
  if (!number)
    return ring::refuse(number.error().code == Errc::kInvalid ? 409 : 504, number.error().detail);
  nlohmann::json place{{"node", number->value}, {"discovery", flags.options.discovery}};
  visit_shared_settings(flags, [&](const char* name, const auto& value) { place[name] = value; });
  return ring::answer_json(dump_json_lossy(place));
}

Status take_place(RingFlags& flags, const std::string& text, const std::string& source) {
  try {
    const nlohmann::json place = parse_json_or_throw(text);
    place.at("node").get_to(flags.options.node);
    if (flags.options.discovery.empty()) place.at("discovery").get_to(flags.options.discovery);
    visit_shared_settings(flags,
                          [&](const char* name, auto& value) { place.at(name).get_to(value); });
    return {};
  } catch (const nlohmann::json::exception&) {
    return invalid(source +
                   " does not have the settings of a ring; remove it, and start the node "
                   "with --node and --discovery");
  }
}

std::string lines_of_join_to(const RingFlags& flags) {
  std::string lines;
  if (const auto contacts = parse_contacts(flags.join_to, flags.options.tls)) {
    for (const Address& one : contacts->servers) lines += text_of(one) + "\n";
  }
  return lines;
}

// The addresses that this member knows, one in each line.
http1::Response answer_addresses(const ring::Node& node, const RingFlags& flags,
                                 const http1::Request& request) {
  if (auto refusal = ring::check_access(request, flags.options.api_key)) return *refusal;
  const hash_ring::Record& record = node.local().record();
  std::string lines;
  for (const auto& [member, addresses] : record.addresses) {
    if (record.nodes().contains(member)) lines += addresses.peers + "\n" + addresses.http + "\n";
  }
  return {.body = lines + lines_of_join_to(flags)};
}

// So other empty nodes can tell this one from a member that is down.
Result<std::shared_ptr<void>> serve_while_waiting(const RingFlags& flags, World& world) {
  const Result<Address> address = parse_address(flags.options.listen);
  if (!address) return invalid("--listen " + flags.options.listen + ": " + address.error().detail);
  auto listener = world.streams.listen(*address);
  if (!listener) return listener.error();
  const auto front = std::make_shared<service::Front>(world, "ring");
  const auto add = [&](const char* path, const http1::Response& answer) {
    front->http().add("GET", path, [&flags, answer](Yield&, const http1::Request& request) {
      return ring::check_access(request, flags.options.api_key).value_or(answer);
    });
  };
  constexpr const char* kWaits = "this node waits to join its ring";
  http1::Response status = ring::refuse(503, kWaits);
  status.body = dump_json(nlohmann::json{{"message", kWaits}, {"waiting_node", 0}});
  add("/status", status);
  add("/addresses", {.body = lines_of_join_to(flags)});
  front->refuse_while([] { return kWaits; }, {"/status", "/addresses"});
  front->serve_at(std::move(*listener),
                  std::make_shared<Clients>(
                      Clients::Limits{.connections = flags.options.clients_max}, TakeNotice()));
  return std::shared_ptr<void>(front);
}

http1::Reply ask_member(Yield& yield, World& world, const RingFlags& flags, const Address& server,
                        const char* path) {
  return http1::ask(
      yield, world, server,
      {.method = "GET", .path = path, .headers = {{"x-api-key", flags.options.api_key}}},
      world.clock.now() + kRingStatusPatience);
}

// Only silence, and an empty node that waits too, leave room for a new ring.
Status check_has_no_peer(Yield& yield, World& world, const RingFlags& flags,
                         const std::vector<Address>& servers) {
  for (const Address& server : servers) {
    const Instant end = world.clock.now() + kRingStatusPatience;
    http1::Reply reply = ask_member(yield, world, flags, server, "/status");
    if (reply.status == 0) {
      if (world.clock.now() >= end || !startup::fails_handshake(yield, world, server)) continue;
      // The node may have started between the two calls.
      reply = ask_member(yield, world, flags, server, "/status");
    }
    const auto report = diagnosis::report_of_ring("", reply.body);
    if (report && !report->waits_for.empty()) continue;
    const std::string node = "a node at " + text_of(server);
    const std::string how = reply.status == 0 ? " fails the handshake (" : " answers (";
    return Error{.code = Errc::kRefused,
                 .detail = report
                               ? "the ring " + hex16(report->store) + " runs already, with " + node
                               : node + how + ring::message_in(reply) + ")",
                 .advice = AdviceAction::kReachPeers};
  }
  return {};
}

// The servers that have the node's own ring. All of them, if none has named a ring.
Result<std::vector<Address>> choose_servers(Yield& yield, World& world, const RingFlags& flags,
                                            const std::vector<Address>& servers,
                                            const Address& self) {
  std::vector<startup::Contact> contacts;
  std::string problems;
  for (const Address& server : servers) {
    if (text_of(server) == flags.options.listen && servers.size() > 1) continue;
    const auto get = [&](const char* path) {
      return ask_member(yield, world, flags, server, path);
    };
    const http1::Reply reply = get("/status");
    startup::Contact& contact =
        contacts.emplace_back(startup::Contact{text_of(server), reply.status != 0});
    const auto report = diagnosis::report_of_ring("", reply.body);
    contact.is_waiting = report && !report->waits_for.empty();
    if (!report || reply.status != 200) problems += " (" + ring::message_in(reply) + ")";
    if (!report || (reply.status != 200 && !contact.is_waiting)) continue;
    std::istringstream lines(get("/addresses").body);
    contact.cluster = report->store;
    contact.has_leader = report->has_quorum;
    contact.members = report->members.size();
    contact.knows = {std::istream_iterator<std::string>(lines), {}};
    contact.has_seat = contact.knows.contains(text_of(self));
  }
  const auto ring =
      startup::choose_cluster(contacts, flags.bootstrap.expected, flags.bootstrap.waits());
  if (!ring) return ring.error();
  if (*ring == 0 && flags.bootstrap.waits()) {
    if (const Status alone = check_has_no_peer(yield, world, flags, servers); !alone)
      return alone.error();
    return Error{.code = Errc::kRefused,
                 .detail = "its directory is empty, and no ring answers" + problems,
                 .advice = AdviceAction::kInit};
  }
  if (*ring == 0) return servers;
  std::vector<Address> own;
  for (const startup::Contact& one : contacts) {
    if (one.cluster == *ring) own.push_back(*parse_address(one.address));
  }
  return own;
}

Result<std::string> ask_for_place(const RingFlags& flags, const Address& own) {
  const embed::Options& options = flags.options;
  const Result<Contacts> contacts = parse_contacts(flags.join_to, options.tls);
  if (!contacts) return contacts.error();
  if (const Status usable = check_own_address(own, *contacts); !usable) return usable.error();
  const http1::Request request{.method = "POST",
                               .path = "/members",
                               .query = "peer=" + text_of(own),
                               .headers = {{"x-api-key", options.api_key}}};
  std::vector<Address> listens;
  for (const std::string& text : {options.listen, options.listen_peers}) {
    if (const Result<Address> address = parse_address(text)) listens.push_back(*address);
  }
  http1::Reply reply;
  std::size_t turn = 0;
  const auto attempt = [&](Yield& yield, World& world) -> Status {
    const auto servers = choose_servers(yield, world, flags, contacts->servers, own);
    if (!servers) return servers.error();
    const Address& server = (*servers)[turn++ % servers->size()];
    reply = http1::ask(yield, world, server, request, world.clock.now() + kReservePatience);
    if (reply.status == 200) return {};
    if (reply.status == 0 || reply.status > 501)
      return Error{Errc::kRefused, ring::message_in(reply)};
    if (reply.status == 403 || reply.status == 409) return invalid(ring::message_in(reply));
    return invalid(text_of(server) + " is no node of `plumbd ring`; correct --join-to");
  };
  const Duration patience = flags.bootstrap.waits() ? startup::kWithoutEnd : startup::kJoinPatience;
  ServeMeanwhile serve;
  if (flags.bootstrap.waits()) serve = std::bind_front(serve_while_waiting, std::cref(flags));
  const Status asked = ask_store(*contacts, options.tls, listens, patience, attempt, serve);
  if (!asked) return asked.error();
  return reply.body;
}

Status ask_listed_servers(const RingFlags& flags) {
  const Result<Contacts> contacts = parse_contacts(flags.join_to, flags.options.tls);
  if (!contacts) return contacts.error();
  Status alone;
  Status asked = ask_store(*contacts, flags.options.tls, {}, {}, [&](Yield& yield, World& world) {
    alone = check_has_no_peer(yield, world, flags, contacts->servers);
    return Status();
  });
  return alone ? asked : startup::refuse_init(alone.error().detail);
}

// The hello of a node shows whether it has a ring.
Status greet_listed_peers(const embed::Options& options) {
  auto tls = tls::NodeTls::open(options.tls, /*calls_servers=*/false, options.notice);
  if (!tls) return tls.error();
  real::AsioWorldOptions ports{.self = NodeId(options.node), .cluster = options.cluster};
  for (const embed::Member& member : options.members) {
    if (member.node != options.node)
      ports.book[NodeId(member.node)] = *parse_address(member.address);
  }
  if (ports.book.empty()) return {};
  ports.encryption = tls->encryption();
  NodeId with_ring;
  ports.greeted = [&](NodeId peer, bool has_store) { with_ring = has_store ? peer : with_ring; };
  real::EventLoop loop;
  trace::NullSink silent;
  const auto machine = real::AsioWorld::open(loop, std::move(ports), silent);
  if (!machine) return machine.error();
  const auto has_found = [&] { return with_ring || (*machine)->has_failed_handshake(); };
  const bool is_refused = loop.run_until(has_found, kGreetingPatience);
  (*machine)->stop();
  if (!is_refused) return {};
  return startup::refuse_init(with_ring ? "node " + std::to_string(with_ring.value) +
                                              " has a cluster that runs already"
                                        : "a listed node fails the handshake");
}

}  // namespace

Status rule_out_ring(const RingFlags& flags, const embed::Options& options) {
  // The other members restore their shares of the same ring.
  if (flags.bootstrap.expected != 0) return {};
  return flags.join_to.empty() ? greet_listed_peers(options) : ask_listed_servers(flags);
}

void add_join_route(http1::Server& server, ring::Node& node, const RingFlags& flags) {
  server.add("GET", "/addresses", [&node, &flags](Yield&, const http1::Request& request) {
    return answer_addresses(node, flags, request);
  });
  server.add("POST", "/members", [&node, &flags](Yield& yield, const http1::Request& request) {
    return answer_join(yield, node, flags, request);
  });
}

Status join_ring(RingFlags& flags, const Address& own) {
  const std::string& data = flags.options.data;
  const std::string path = data + "/" + kJoinedFile;
  if (std::error_code unknown; std::filesystem::exists(path, unknown)) {
    const auto lines = real::read_typed_file(path);
    if (!lines) return lines.error();
    return take_place(flags, lines->empty() ? "" : lines->front(), path);
  }
  if (flags.join_to.empty()) return {};
  // Only an empty node joins.
  if (const auto owner = owner_of_directory(data); owner || flags.bootstrap.is_init) {
    flags.options.node = owner ? owner->node.value : std::max(flags.options.node, 1U);
    if (!flags.options.discovery.empty()) return {};
    if (!owner) return invalid("nodes can join only a ring that has a discovery; add --discovery");
    log_line("warning",
             "ignores --join-to, because data directory " + data + " has a store already");
    return {};
  }
  const auto lock = real::DirectoryLock::acquire(data);
  if (!lock) return lock.error();
  const Result<std::string> place = ask_for_place(flags, own);
  if (!place) return place.error();
  const Status taken = take_place(flags, *place, "--join-to");
  return taken ? replace_file(data, kJoinedFile, *place) : taken;
}

}  // namespace plumbline::process
