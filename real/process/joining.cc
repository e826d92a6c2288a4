#include "real/process/joining.h"

#include <algorithm>

#include "nodes/base/host.h"
#include "nodes/client/admin.h"
#include "nodes/service/directory/layout.h"
#include "real/asio/address.h"
#include "real/asio/data_directory.h"
#include "real/asio/server_name.h"
#include "real/process/log_line.h"
#include "real/process/node_flags.h"
#include "real/process/stores/table.h"
#include "real/tls/node_tls.h"

namespace plumbline::process {
namespace {

constexpr Duration kJoinPause = milliseconds(200);
constexpr Duration kStatusPatience = seconds(2);
constexpr Duration kChangePatience = seconds(5);

Error try_again(std::string why) { return {Errc::kRefused, std::move(why)}; }

class GroupJoin {
 public:
  GroupJoin(ReplicaSettings& settings, Joining& joining)
      : settings_(settings),
        joining_(joining),
        own_(settings.book.at(settings.options.log.identity.node)) {}

  const Address& own() const { return own_; }

  Status attempt(Yield& yield, World& world) {
    Status done = find_leader(yield, world);
    if (!done || joining_.has_data) return done;
    const std::optional<wire::Member> seat = find_seat();
    if (!seat) return add_member(yield, world);
    if (!leader_.members().committed()) return try_again("a change of its members is not complete");
    take_place(NodeId(seat->node()), ReplicaId(seat->replica()));
    return {};
  }

 private:
  Status ask(Yield& yield, World& world, const Address& address) {
    server_ = {NodeId(), address};
    const auto status = client::Admin(world, {.servers = {server_}})
                            .ask_status(yield, server_, world.clock.now() + kStatusPatience);
    if (!status) {
      return try_again(status.error().detail + "; check that a store of the kind " +
                       settings_.store + " serves clients at " + text_of(address));
    }
    leader_ = *status;
    server_.node = NodeId(leader_.node());
    return {};
  }

  Status find_leader(Yield& yield, World& world) {
    const std::vector<Address>& servers = joining_.contacts.servers;
    Status found = ask(yield, world, servers[turn_++ % servers.size()]);
    if (!found) return found;
    if (const std::string kind = leader_.store(); !kind.empty() && kind != settings_.store) {
      return invalid("it is of the kind " + kind + "; start this node with `" +
                     directory::command_for(kind) + "`");
    }
    joining_.identity = leader_.group_identity();
    if (joining_.has_data) return {};
    const Result<Address> leader = parse_address(addresses_of(leader_.leader()).for_clients());
    if (leader_.role() != "leader" && leader) found = ask(yield, world, *leader);
    if (!found) return found;
    if (leader_.role() != "leader" || leader_.group_identity() != joining_.identity)
      return try_again("it has no leader; a majority of its members must run");
    if (leader_.protocol() < 2) return try_again("not all of its members run 0.3.0; upgrade them");
    const Result<Address> peer = parse_address(addresses_of(leader_.node()).for_nodes());
    if (!peer || !is_loopback_host(peer->host) || is_loopback_host(own_.host)) return {};
    return invalid("its leader listens for nodes only at " + text_of(*peer) +
                   "; start that node again with --listen-peers HOST:PORT");
  }

  wire::NodeAddresses addresses_of(std::uint32_t node) const {
    for (const wire::NodeAddresses& one : leader_.nodes()) {
      if (one.node() == node) return one;
    }
    return {};
  }

  std::vector<wire::Member> members() const {
    const wire::Members& all = leader_.members();
    std::vector<wire::Member> found;
    for (const auto* list : {&all.outgoing(), &all.voters(), &all.learners()})
      found.insert(found.end(), list->begin(), list->end());
    return found;
  }

  // The node has lost its disk, or an earlier attempt has added it. If the replica has run before,
  // the group notices that, and replaces it.
  std::optional<wire::Member> find_seat() const {
    std::optional<wire::Member> found;
    for (const wire::Member& member : members()) {
      if (addresses_of(member.node()).for_nodes() == text_of(own_)) found = member;
    }
    return found;
  }

  Status add_member(Yield& yield, World& world) {
    std::uint32_t number = leader_.members().next_id();
    for (const wire::Member& member : members()) {
      if (member.node() == joining_.node.value) {
        return invalid("it has node " + std::to_string(member.node()) + " at " +
                       addresses_of(member.node()).for_nodes() + "; leave out --node");
      }
      number = std::max(number, member.node() + 1);
    }
    // The members would call the address that their flags or files have for this number.
    const auto is_listed_elsewhere = [&](std::uint32_t node) {
      const std::string listed = addresses_of(node).for_nodes();
      return !listed.empty() && listed != text_of(own_);
    };
    while (is_listed_elsewhere(number)) ++number;
    const client::MemberChange change{.kind = client::MemberChange::Kind::kAddVoter,
                                      .replica = ReplicaId(number),
                                      .node = joining_.node ? joining_.node : NodeId(number),
                                      .address = text_of(own_)};
    client::Options options{.servers = {server_}};
    options.token = joining_.token;
    const client::AdminOutcome outcome =
        client::Admin(world, options)
            .change_members(yield, {{change}, LogIndex(leader_.members().index())},
                            world.clock.now() + kChangePatience);
    if (outcome.result == wire::ClientReply::INVALID) {
      return invalid("it has refused (" + outcome.detail +
                     "); pass the administrator's token with --join-token-file");
    }
    if (outcome.fate != client::Fate::kOk) return try_again("it has not confirmed the new member");
    take_place(change.node, change.replica);
    return {};
  }

  void take_place(NodeId node, ReplicaId replica) {
    replica::ReplicaOptions& options = settings_.options;
    settings_.book.erase(options.log.identity.node);
    settings_.book[node] = own_;
    settings_.cluster = leader_.cluster();
    options.log.identity = {.cluster = leader_.cluster(), .node = node};
    options.self = replica;
    options.members = {{ReplicaId(node.value), node}};
    options.join = true;
    for (const wire::Member& member : members()) {
      const Result<Address> address = parse_address(addresses_of(member.node()).for_nodes());
      if (address && settings_.book.emplace(NodeId(member.node()), *address).second)
        joining_.learned.emplace(member.node());
    }
    log_notice(node, {Notice::Level::kInfo, "joins the store at " + text_of(server_.address)});
  }

  ReplicaSettings& settings_;
  Joining& joining_;
  const Address own_;
  std::size_t turn_ = 0;
  client::Server server_;  // that has sent `leader_`
  wire::Status leader_;
};

Status repeat(Yield& yield, World& world, Duration patience,
              const std::function<Status(Yield&, World&)>& attempt) {
  const Instant end = world.clock.now() + patience;
  for (std::set<std::string> reasons;;) {
    Status done = attempt(yield, world);
    if (done) return done;
    const bool may_pass = done.error().code == Errc::kRefused;
    const std::string& why = done.error().detail;
    if (!may_pass || world.clock.now() >= end)
      return Error{Errc::kInvalid, "cannot join the store: " + why, /*by_system=*/may_pass};
    if (reasons.insert(why).second) log_line("info", "waits to join the store: " + why);
    world.tasks.sleep_until(yield, world.clock.now() + kJoinPause);
  }
}

}  // namespace

Result<Contacts> parse_contacts(const std::vector<std::string>& texts, const tls::Options& own) {
  Contacts contacts{.servers = {}, .has_tls = own.clients.has_certificate()};
  for (const std::string& text : texts) {
    const Result<real::ServerName> server = real::parse_server(text);
    if (!server) return invalid("--join-to " + server.error().detail);
    contacts.servers.push_back(server->address);
    if (!server->scheme.empty()) contacts.has_tls = server->scheme == "https";
  }
  return contacts;
}

Status check_own_address(const Address& own, const Contacts& contacts) {
  const Result<bool> is_local = real::is_loopback(contacts.servers.front());
  if (own.port != 0 && (!is_loopback_host(own.host) || !is_local || *is_local)) return {};
  return invalid(
      "--join-to needs --listen-peers HOST:PORT, with an address of this machine that "
      "the other nodes reach");
}

Status ask_store(const Contacts& contacts, const tls::Options& own,
                 const std::vector<Address>& listens, Duration patience,
                 const std::function<Status(Yield&, World&)>& attempt) {
  const Result<tls::NodeTls> tls =
      contacts.has_tls ? tls::NodeTls::open(own, /*calls_servers=*/true, {}) : tls::NodeTls();
  if (!tls) return tls.error();
  real::EventLoop loop;
  trace::NullSink silent;
  const auto machine =
      real::AsioWorld::open(loop, {.encryption = {.servers = tls->encryption().servers}}, silent);
  if (!machine) return machine.error();
  World& world = contacts.has_tls ? (*machine)->tls_world() : (*machine)->world();
  for (const Address& address : listens) {
    if (const auto listener = world.streams.listen(address); !listener) return listener.error();
  }
  Status done;
  world.tasks.spawn("join", [&](Yield& yield) {
    done = repeat(yield, world, patience, attempt);
    loop.stop();
  });
  loop.run();
  (*machine)->stop();
  return done;
}

Status join_group(ReplicaSettings& settings) {
  if (!settings.joining) return {};
  Joining& joining = *settings.joining;
  GroupJoin join(settings, joining);
  const auto attempt = std::bind_front(&GroupJoin::attempt, &join);
  if (joining.has_data) {
    // It only learns the identity. A member must start also while the others are down.
    static_cast<void>(ask_store(joining.contacts, settings.tls, {}, {}, attempt));
    return {};
  }
  if (Status usable = check_own_address(join.own(), joining.contacts); !usable) return usable;
  if (const auto lock = real::DirectoryLock::acquire(settings.data); !lock) return lock.error();
  const auto secret = kind_named(settings.store).admin_secret;
  if (joining.token.empty() && secret != nullptr) joining.token = secret(settings);
  std::vector<Address> listens = settings.options.other_client_addresses;
  listens.insert(listens.end(), {settings.options.client_address, settings.listen_peers});
  return ask_store(joining.contacts, settings.tls, listens, kJoinPatience, attempt);
}

}  // namespace plumbline::process
