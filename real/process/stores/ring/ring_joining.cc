#include "real/process/stores/ring/ring_joining.h"

#include <filesystem>

#include "nodes/base/json/json.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/node.h"
#include "real/asio/address.h"
#include "real/asio/data_directory.h"
#include "real/asio/typed_file.h"
#include "real/process/node_defaults.h"
#include "real/process/node_flags.h"
#include "real/process/replace_file.h"

namespace plumbline::process {
namespace {

constexpr const char* kJoinedFile = "JOINED";
constexpr Duration kReservePatience = seconds(10);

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
    const Address& server = contacts->servers[turn++ % contacts->servers.size()];
    reply = http1::ask(yield, world, server, request, world.clock.now() + kReservePatience);
    if (reply.status == 200) return {};
    if (reply.status == 0 || reply.status > 501)
      return Error{Errc::kRefused, ring::message_in(reply)};
    if (reply.status == 403 || reply.status == 409) return invalid(ring::message_in(reply));
    return invalid(text_of(server) + " is no node of `plumbd ring` 0.3.0; correct --join-to");
  };
  const Status asked = ask_store(*contacts, options.tls, listens, kJoinPatience, attempt);
  if (!asked) return asked.error();
  return reply.body;
}

}  // namespace

void add_join_route(http1::Server& server, ring::Node& node, const RingFlags& flags) {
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
  if (owner_of_directory(data)) {
    return invalid("data directory " + data +
                   " has a store already; start it without --join-to, or name an empty directory");
  }
  const auto lock = real::DirectoryLock::acquire(data);
  if (!lock) return lock.error();
  const Result<std::string> place = ask_for_place(flags, own);
  if (!place) return place.error();
  const Status taken = take_place(flags, *place, "--join-to");
  return taken ? replace_file(data, kJoinedFile, *place) : taken;
}

}  // namespace plumbline::process
