#include "nodes/service/startup/joining.h"

#include <algorithm>
#include <array>
#include <memory>
#include <tuple>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/host.h"
#include "nodes/client/admin.h"
#include "nodes/fiber/sync.h"
#include "nodes/service/directory/layout.h"
#include "nodes/service/startup/cluster_choice.h"
#include "nodes/world/address.h"

namespace plumbline::startup {
namespace {

constexpr Duration kJoinPause = milliseconds(200);
constexpr Duration kStatusPatience = seconds(2);
// A node with data needs no answer, so a machine that is down must not delay its start for long.
constexpr Duration kHintPatience = seconds(1);
constexpr Duration kChangePatience = seconds(5);
// A proxy whose node is down closes a connection within this time.
constexpr Duration kProxyClosesWithin = milliseconds(300);

constexpr const char* kNoLeader = "it has no leader; a majority of its members must run";

Error invalid(std::string why) { return {Errc::kInvalid, std::move(why)}; }
Error try_again(std::string why) { return {Errc::kRefused, std::move(why)}; }

// The status of one server.
struct Probed {
  std::uint64_t cluster() const {
    const raft::GroupIdentity identity(status ? status->group_identity() : 0);
    return replica::is_final(identity) ? identity.value : 0;
  }

  std::string address;  // as the command has it
  Address route;
  Result<wire::Status> status = Errc::kRefused;
  bool is_late = false;  // the time for the answer has passed
  bool fails_handshake = false;
};

// All at once.
std::vector<Probed> ask_servers(Yield& yield, World& world, std::vector<Probed> servers,
                                Duration patience) {
  const auto all = std::make_shared<std::vector<Probed>>(std::move(servers));
  const auto ended = std::make_shared<fiber::Channel<bool>>();
  for (Probed& one : *all) {
    world.tasks.spawn("ask for status", [all, ended, &one, &world, patience](Yield& own) {
      const client::Server server{NodeId(), one.route};
      const Instant end = world.clock.now() + patience;
      one.status = client::Admin(world, {.servers = {server}}).ask_status(own, server, end);
      one.is_late = world.clock.now() >= end;
      ended->push(true);
    });
  }
  for (std::size_t open = all->size(); open > 0; --open) ended->pop(yield);
  return std::move(*all);
}

wire::NodeAddresses addresses_in(const wire::Status& status, std::uint32_t node) {
  for (const wire::NodeAddresses& one : status.nodes()) {
    if (one.node() == node) return one;
  }
  return {};
}

std::vector<wire::Member> members_in(const wire::Status& status) {
  const wire::Members& all = status.members();
  std::vector<wire::Member> found;
  for (const auto* list : {&all.outgoing(), &all.voters(), &all.learners()})
    found.insert(found.end(), list->begin(), list->end());
  return found;
}

class GroupJoin {
 public:
  GroupJoin(JoinRequest request, replica::ReplicaOptions& options, Book& book, Joined& joined)
      : request_(std::move(request)),
        options_(options),
        book_(book),
        joined_(joined),
        own_(book.at(options.log.identity.node)) {}

  Status attempt(Yield& yield, World& world) {
    std::vector<Probed> servers;
    for (const Address& one : request_.servers) servers.push_back({text_of(one), one});
    for (const auto& [node, one] : request_.peers)
      servers.push_back({text_of(one), request_.route(node, one)});
    servers =
        ask_servers(yield, world, servers, request_.has_data ? kHintPatience : kStatusPatience);
    if (request_.fails_handshake) find_failed_handshakes(yield, world, servers);
    if (request_.has_data && request_.fails_handshake) return check_has_no_peer(servers);
    if (request_.has_data) {
      for (const Probed& one : servers) {
        if (one.cluster() != 0) note_contact(*one.status);
      }
      return {};
    }
    greet_other_kinds(yield, world, servers);
    const Result<Probed> chosen = choose_server(servers);
    if (Status found = chosen ? find_leader(yield, world, *chosen) : chosen.error(); !found)
      return found;
    const std::optional<wire::Member> seat = find_seat(leader_);
    if (!seat) return add_member(yield, world);
    if (!leader_.members().committed()) return try_again("a change of its members is not complete");
    take_place(NodeId(seat->node()), ReplicaId(seat->replica()));
    return {};
  }

 private:
  void find_failed_handshakes(Yield& yield, World& world, std::vector<Probed>& servers) const {
    for (Probed& one : servers) {
      const Result<Address> address = parse_address(one.address);
      if (one.status || one.is_late || !address || !request_.fails_handshake(yield, *address))
        continue;
      // The node may have started between the two calls.
      one = ask_servers(yield, world, {one}, kHintPatience).front();
      one.fails_handshake = !one.status && !one.is_late;
    }
  }

  // Such a node refuses the call at its port for peers, and so logs the mismatch too.
  void greet_other_kinds(Yield& yield, World& world, const std::vector<Probed>& servers) const {
    std::vector<Probed> others;
    for (const Probed& one : servers) {
      if (!is_of_other_kind(one) || !request_.route) continue;
      const NodeId node(one.status->node());
      if (const auto address = parse_address(addresses_in(*one.status, node.value).for_nodes()))
        others.push_back({text_of(*address), request_.route(node, *address)});
    }
    ask_servers(yield, world, others, kHintPatience);
  }

  // Only silence, and an empty node that waits too, leave room for a new cluster.
  Status check_has_no_peer(const std::vector<Probed>& servers) const {
    for (const Probed& one : servers) {
      std::string found;
      if (one.fails_handshake) {
        found =
            "a node at " + one.address + " fails the handshake (" + one.status.error().detail + ")";
      } else if (is_of_other_kind(one)) {
        found = one.address + " is of the kind " + one.status->store() + ", not " + request_.store;
      } else if (one.cluster() != 0) {
        found =
            "the cluster " + hex16(one.cluster()) + " runs already, with a node at " + one.address;
      } else if (one.status && !waits_like_this_node(*one.status)) {
        found = "the node at " + one.address + " belongs to a cluster, or is about to create one";
      }
      if (!found.empty())
        return Error{.code = Errc::kRefused, .detail = found, .advice = AdviceAction::kReachPeers};
    }
    return {};
  }

  bool waits_like_this_node(const wire::Status& status) const {
    const bool is_first_member = !request_.waits && request_.servers.empty();
    return status.role() == "waiting" || (is_first_member && status.waits_to_found());
  }

  void note_contact(const wire::Status& status) {
    if (joined_.contact) joined_.others.push_back(*joined_.contact);
    joined_.contact = {NodeId(status.node()), ReplicaId(status.replica()),
                       raft::GroupIdentity(status.group_identity()),
                       addresses_in(status, status.node()).for_nodes()};
    joined_.origin = status.origin();
  }

  bool is_of_other_kind(const Probed& server) const {
    return server.status && !server.status->store().empty() &&
           server.status->store() != request_.store;
  }

  Contact contact_of(const Probed& server) const {
    Contact contact{server.address, server.status.ok() || server.fails_handshake};
    if (!server.status || is_of_other_kind(server)) return contact;
    const wire::Status& status = *server.status;
    contact.cluster = server.cluster();
    contact.has_leader = status.leader() != 0;
    contact.has_seat = find_seat(status).has_value();
    contact.is_waiting = status.role() == "waiting";
    contact.members = members_in(status).size();
    contact.knows = {status.join_to().begin(), status.join_to().end()};
    for (const wire::NodeAddresses& one : status.nodes())
      contact.knows.insert({one.for_nodes(), one.for_clients()});
    return contact;
  }

  Result<Probed> choose_server(const std::vector<Probed>& servers) const {
    std::vector<Contact> contacts;
    for (const Probed& one : servers) {
      const bool is_self =
          one.status && one.cluster() == 0 &&
          addresses_in(*one.status, one.status->node()).for_nodes() == text_of(own_);
      if (!is_self) contacts.push_back(contact_of(one));
    }
    const auto cluster = choose_cluster(contacts, request_.expected, request_.waits);
    if (!cluster) return cluster.error();
    if (*cluster == 0) return why_no_cluster(servers);
    return *std::ranges::max_element(servers, {}, [&](const Probed& one) {
      const wire::Status status = one.cluster() == *cluster ? *one.status : wire::Status();
      return std::tuple(status.leader() != 0, status.term(), status.role() == "leader",
                        status.node());
    });
  }

  Error why_no_cluster(const std::vector<Probed>& servers) const {
    if (request_.waits) {
      if (const Status alone = check_has_no_peer(servers); !alone) return alone.error();
      std::string why = servers.empty() ? "its directory is empty, and it has no --join-to"
                                        : "its directory is empty, and no cluster answers";
      for (const Probed& one : servers) {
        if (!one.status) why += " (" + one.address + ": " + one.status.error().detail + ")";
      }
      return {.code = Errc::kRefused, .detail = why, .advice = AdviceAction::kInit};
    }
    PLUMB_ASSERT(!servers.empty());
    const Probed& best =
        *std::ranges::max_element(servers, {}, [](const Probed& one) { return one.status.ok(); });
    if (!best.status) return describe_silence(best);
    if (!is_of_other_kind(best)) return try_again(kNoLeader);
    const std::string& kind = best.status->store();
    return invalid("it is of the kind " + kind + "; start this node with `" +
                   directory::command_for(kind) + "`");
  }

  Error describe_silence(const Probed& server) const {
    return try_again(server.status.error().detail + "; check that a store of the kind " +
                     request_.store + " serves clients at " + server.address);
  }

  Status find_leader(Yield& yield, World& world, Probed server) {
    const std::uint64_t cluster = server.cluster();
    const wire::NodeAddresses named = addresses_in(*server.status, server.status->leader());
    const bool calls_peers = request_.servers.empty();
    const auto address = parse_address(calls_peers ? named.for_nodes() : named.for_clients());
    if (server.status->role() != "leader" && address) {
      const Address route = calls_peers ? request_.route(NodeId(named.node()), *address) : *address;
      server = ask_servers(yield, world, {{text_of(*address), route}}, kStatusPatience).front();
      if (!server.status) return describe_silence(server);
    }
    if (server.status->role() != "leader" || server.cluster() != cluster)
      return try_again(kNoLeader);
    leader_ = *server.status;
    server_ = {NodeId(leader_.node()), server.route};
    address_ = server.address;
    if (leader_.protocol() < 2)
      return try_again(
          "a member has not run since the store was created or upgraded; start or remove it");
    const Result<Address> peer = parse_address(addresses_of(leader_.node()).for_nodes());
    if (!peer || is_loopback_host(own_.host)) return {};
    if (is_any_host(peer->host)) {
      return invalid("its leader has the wildcard " + text_of(*peer) +
                     " as its address; start that node again with --peer N=HOST:PORT");
    }
    if (!is_loopback_host(peer->host)) return {};
    return invalid("its leader listens for nodes only at " + text_of(*peer) +
                   "; start that node again with --listen-peers HOST:PORT");
  }

  wire::NodeAddresses addresses_of(std::uint32_t node) const { return addresses_in(leader_, node); }

  // The node has lost its disk, or an earlier attempt has added it. If the replica has run before,
  // the group notices that, and replaces it.
  std::optional<wire::Member> find_seat(const wire::Status& status) const {
    std::optional<wire::Member> found;
    for (const wire::Member& member : members_in(status)) {
      if (addresses_in(status, member.node()).for_nodes() == text_of(own_)) found = member;
    }
    return found;
  }

  Status add_member(Yield& yield, World& world) {
    // After the loss of its disk, that member would not know that there are others to ask.
    if (leader_.founds_alone() && members_in(leader_).size() == 1) {
      return Error{.code = Errc::kRefused,
                   .detail = "its only member, at " + address_ +
                             ", would create a second cluster if it lost its disk",
                   .advice = AdviceAction::kStopCreating};
    }
    std::uint32_t number = leader_.members().next_id();
    for (const wire::Member& member : members_in(leader_)) {
      if (member.node() == request_.node.value) {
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
                                      .node = request_.node ? request_.node : NodeId(number),
                                      .address = text_of(own_)};
    client::Options options{.servers = {server_}};
    options.token = request_.token;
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
    replica::ReplicaOptions& options = options_;
    book_.erase(options.log.identity.node);
    book_[node] = own_;
    options.log.identity = {.cluster = leader_.cluster(), .node = node};
    options.self = replica;
    options.members = {{ReplicaId(node.value), node}};
    options.join = true;
    options.joined_store = raft::GroupIdentity(leader_.group_identity());
    for (const wire::Member& member : members_in(leader_)) {
      const Result<Address> address = parse_address(addresses_of(member.node()).for_nodes());
      if (address && book_.emplace(NodeId(member.node()), *address).second)
        joined_.learned.emplace(member.node());
    }
    note_contact(leader_);
    if (!options.notice) return;
    const bool has_run =
        std::count(leader_.have_run().begin(), leader_.have_run().end(), node.value) != 0;
    options.notice({Notice::Level::kInfo,
                    (has_run ? "rebuilds its data from the store at " : "joins the store at ") +
                        address_ + " (cluster " + hex16(leader_.group_identity()) + ")"});
  }

  const JoinRequest request_;
  replica::ReplicaOptions& options_;
  Book& book_;
  Joined& joined_;
  const Address own_;
  client::Server server_;  // that has sent `leader_`
  std::string address_;    // of that server, for people
  wire::Status leader_;
};

}  // namespace

// A node waits for its caller to speak first.
bool fails_handshake(Yield& yield, World& world, const Address& server) {
  struct Call {
    bool has_node = false;
    fiber::Event ended;
  };
  const auto call = std::make_shared<Call>();
  const TaskId task = world.tasks.spawn("look for node", [call, &world, server](Yield& own) {
    const auto stream = world.streams.connect(own, server);
    call->has_node = stream.ok();
    std::array<char, 1> byte{};
    const Result<std::size_t> got = stream ? (*stream)->read(own, byte) : stream.error();
    call->has_node = got ? *got != 0 : got.error().reason == Error::Reason::kTls;
    call->ended.set();
  });
  if (!call->ended.wait_until(yield, world.tasks, world.clock.now() + kProxyClosesWithin))
    world.tasks.cancel(task);
  return call->has_node;
}

Status repeat_join(Yield& yield, World& world, Duration patience, const Attempt& attempt,
                   const std::function<void(const std::string&)>& inform) {
  const Instant end = world.clock.now() + patience;
  for (std::set<std::string> reasons;;) {
    Status done = attempt(yield, world);
    if (done) return done;
    const bool may_pass = done.error().code == Errc::kRefused;
    const std::string why = done.error().sentence();
    if (!may_pass || world.clock.now() >= end)
      return Error{Errc::kInvalid, "cannot join the store: " + why, /*by_system=*/may_pass};
    if (reasons.insert(why).second) inform("waits to join the store: " + why);
    world.tasks.sleep_until(yield, world.clock.now() + kJoinPause);
  }
}

Attempt prepare_join(JoinRequest request, replica::ReplicaOptions& options, Book& book,
                     Joined& joined) {
  return std::bind_front(&GroupJoin::attempt,
                         std::make_shared<GroupJoin>(std::move(request), options, book, joined));
}

Status check_joined_store(const Joined& joined, const replica::Group& group,
                          const std::string& directory) {
  const auto is_other = [&](const auto& one) { return group.is_other_store(one.identity.value); };
  if (joined.contact && is_other(*joined.contact) && std::ranges::all_of(joined.others, is_other)) {
    group.notice("stays in the cluster " + hex16(group.identity().value) +
                 " of its data directory " + directory + ", although --join-to leads to " +
                 hex16(joined.contact->identity.value) + "; only an empty node joins");
  }
  return {};
}

}  // namespace plumbline::startup
