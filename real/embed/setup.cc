#include "real/embed/setup.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "nodes/base/host.h"
#include "nodes/world/address.h"

namespace plumbline::embed {
namespace {

constexpr std::string_view kHttps = "https://";

Error invalid(std::string line) { return {Errc::kInvalid, std::move(line)}; }

Status read_address(const std::string& what, const std::string& text, Address& into) {
  const Result<Address> address = parse_address(text);
  if (!address) return invalid(what + ": " + address.error().detail);
  into = *address;
  return {};
}

class DiallingCarrier final : public ring::MessageCarrier {
 public:
  DiallingCarrier(Transport& transport, real::AsioWorld& asio)
      : MessageCarrier(transport), asio_(asio) {}
  void set_addresses(NodeId node, const hash_ring::Addresses& addresses) override {
    if (const auto address = parse_address(addresses.peers)) asio_.set_peer(node, *address);
  }
  bool has_double_at(Yield& yield, const hash_ring::Addresses& addresses) override {
    const auto address = parse_address(addresses.peers);
    return address && asio_.has_double_at(yield, *address, /*patience=*/seconds(1));
  }
  bool has_failed_handshake() const override { return asio_.has_failed_handshake(); }

 private:
  real::AsioWorld& asio_;
};

Status add_members(const Options& options, Setup& setup) {
  const auto founds = [&](std::uint32_t node) {
    return options.founders.empty() || std::ranges::count(options.founders, node) > 0;
  };
  for (const Member& member : options.members) {
    Address address;
    if (Status read = read_address("member " + member.name, member.address, address); !read)
      return read;
    const hash_ring::Member placed{NodeId(member.node), member.name, member.weight};
    if (founds(member.node)) setup.ring.founders.push_back(placed);
    setup.ring.book[placed.node] = {member.address, options.peers_by_http ? member.address : ""};
    if (member.node != options.node) continue;
    setup.ring.self = placed;
    setup.listen_peers = address;
  }
  std::vector<std::uint32_t> named = options.founders;
  named.push_back(options.node);
  for (const std::uint32_t node : named) {
    if (setup.ring.book.contains(NodeId(node))) continue;
    return invalid("node " + std::to_string(node) + " is not among the members");
  }
  const bool is_fixed = options.discovery.empty() && !options.make_discovery;
  if (is_fixed && (options.replaces != 0 || !founds(options.node))) {
    return invalid("node " + std::to_string(options.node) +
                   " cannot join fixed members; that needs a discovery");
  }
  return {};
}

Status add_addresses(const Options& options, Setup& setup) {
  for (const std::string& server : options.discovery) {
    const bool has_tls = server.starts_with(kHttps);
    if (!setup.discovery.empty() && has_tls != setup.discovery_has_tls) {
      return invalid("discovery: write https:// before all of its members or before none");
    }
    setup.discovery_has_tls = has_tls;
    const std::string address = server.substr(has_tls ? kHttps.size() : 0);
    if (Status read = read_address("discovery", address, setup.discovery.emplace_back()); !read)
      return read;
  }
  setup.carrier_has_tls = options.peers_by_http && options.tls.clients.has_certificate();
  if (Status read = read_address("listen", options.listen, setup.http.listen); !read) return read;
  hash_ring::Addresses& own = setup.ring.addresses = setup.ring.book.at(NodeId(options.node));
  if (!options.discovery.empty() && setup.listen_peers.port == 0) {
    return invalid("other nodes cannot reach " + own.peers + "; choose a port");
  }
  Address http = setup.http.listen;
  if (is_any_host(http.host)) http.host = setup.listen_peers.host;
  if (own.http.empty() && http.port != 0 && !options.make_controller) own.http = text_of(http);
  setup.http.origins = options.origins;
  setup.http.origins.push_back("http://" + own.http);  // where other nodes call this one
  if (options.listen_peers.empty()) return {};
  return read_address("listen_peers", options.listen_peers, setup.listen_peers);
}

}  // namespace

Result<Setup> understand(const Options& options) {
  if (options.data.empty()) return invalid("the node needs a data directory");
  if (options.service.empty()) return invalid("the name of the service is empty");
  Setup setup{.ring = {.replaces = NodeId(options.replaces),
                       .copies = options.copies,
                       .quorums = {options.read_quorum, options.write_quorum},
                       .points = options.points,
                       .hash = options.hash,
                       .merger = options.merger,
                       .timeout = options.revert_timeout,
                       .tombstone_ttl = options.tombstone_ttl,
                       .waits_for_ring = options.no_bootstrap || options.expected_ring != 0,
                       .expected_ring = options.expected_ring,
                       .listed = options.listed},
              .http = {.api_key = options.api_key,
                       .clients_max = options.clients_max,
                       .serves_peers = options.peers_by_http}};
  if (options.notice) setup.ring.notice = options.notice;
  Status done = add_members(options, setup);
  if (done) done = add_addresses(options, setup);
  if (!done) return done.error();
  if (const auto problem = ring::problem_of(setup.ring)) return invalid(*problem);
  return setup;
}

ring::Parts make_parts(const Options& options, const Setup& setup, real::AsioWorld& asio,
                       World& world) {
  ring::Parts parts;
  if (options.make_storage) parts.storage = options.make_storage(world);
  if (!parts.storage) {
    parts.storage = ring::make_disk_storage(world, {.open_tables_max = options.open_tables_max});
  }
  if (options.make_carrier) parts.carrier = options.make_carrier(world);
  if (!parts.carrier) {
    World& caller = setup.carrier_has_tls ? asio.tls_world() : world;
    parts.carrier = options.peers_by_http
                        ? ring::make_http_carrier(caller, options.api_key)
                        : std::make_unique<DiallingCarrier>(world.transport, asio);
  }
  parts.controller = options.make_controller ? options.make_controller(world)
                                             : ring::make_http_controller(world, setup.http);
  if (options.make_discovery) {
    parts.discovery = options.make_discovery(world);
  } else if (!setup.discovery.empty()) {
    parts.discovery = ring::make_http_discovery(
        setup.discovery_has_tls ? asio.tls_world() : world, setup.discovery, options.service,
        options.discovery_api_key, options.tls.clients.has_certificate());
  }
  return parts;
}

}  // namespace plumbline::embed
