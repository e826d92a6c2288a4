#include "nodes/service/startup/joining.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "nodes/base/host.h"
#include "nodes/client/admin.h"
#include "nodes/service/directory/layout.h"
#include "nodes/world/address.h"

namespace plumbline::startup {
namespace {

constexpr Duration kJoinPause = milliseconds(200);
constexpr Duration kStatusPatience = seconds(2);
constexpr Duration kChangePatience = seconds(5);

Error invalid(std::string why) { return {Errc::kInvalid, std::move(why)}; }
Error try_again(std::string why) { return {Errc::kRefused, std::move(why)}; }

class GroupJoin {
 public:
  GroupJoin(JoinRequest request, replica::ReplicaOptions& options, Book& book, Joined& joined)
      : request_(std::move(request)),
        options_(options),
        book_(book),
        joined_(joined),
        own_(book.at(options.log.identity.node)) {}

  Status attempt(Yield& yield, World& world) {
    Status done = find_leader(yield, world);
    if (!done || request_.has_data) return done;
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
                       request_.store + " serves clients at " + text_of(address));
    }
    leader_ = *status;
    server_.node = NodeId(leader_.node());
    return {};
  }

  Status find_leader(Yield& yield, World& world) {
    const std::vector<Address>& servers = request_.servers;
    Status found = ask(yield, world, servers[turn_++ % servers.size()]);
    // A node with data has one attempt, in which it looks for any server that knows its store.
    while (request_.has_data && turn_ < servers.size() && (!found || leader_.group_identity() == 0))
      found = ask(yield, world, servers[turn_++]);
    if (!found) return found;
    if (const std::string kind = leader_.store(); !kind.empty() && kind != request_.store) {
      return invalid("it is of the kind " + kind + "; start this node with `" +
                     directory::command_for(kind) + "`");
    }
    const raft::GroupIdentity store(leader_.group_identity());
    joined_.contact = {server_.node, ReplicaId(leader_.replica()), store,
                       addresses_of(leader_.node()).for_nodes()};
    joined_.origin = leader_.origin();
    joined_.has_leader = leader_.leader() != 0;
    if (request_.has_data) return {};
    const Result<Address> leader = parse_address(addresses_of(leader_.leader()).for_clients());
    if (leader_.role() != "leader" && leader) found = ask(yield, world, *leader);
    if (!found) return found;
    if (leader_.role() != "leader" || leader_.group_identity() != store.value)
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
    for (const wire::Member& member : members()) {
      const Result<Address> address = parse_address(addresses_of(member.node()).for_nodes());
      if (address && book_.emplace(NodeId(member.node()), *address).second)
        joined_.learned.emplace(member.node());
    }
    if (options.notice)
      options.notice({Notice::Level::kInfo, "joins the store at " + text_of(server_.address)});
  }

  const JoinRequest request_;
  replica::ReplicaOptions& options_;
  Book& book_;
  Joined& joined_;
  const Address own_;
  std::size_t turn_ = 0;
  client::Server server_;  // that has sent `leader_`
  wire::Status leader_;
};

}  // namespace

Status repeat_join(Yield& yield, World& world, Duration patience, const Attempt& attempt,
                   const std::function<void(const std::string&)>& inform) {
  const Instant end = world.clock.now() + patience;
  for (std::set<std::string> reasons;;) {
    Status done = attempt(yield, world);
    if (done) return done;
    const bool may_pass = done.error().code == Errc::kRefused;
    const std::string& why = done.error().detail;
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
  if (!joined.contact || !group.is_other_store(joined.contact->identity.value)) return {};
  // The servers have a store that was restored or recovered after this directory was left.
  const bool is_replaced = joined.origin.cause() == wire::Origin::ON_PURPOSE &&
                           joined.origin.since() > group.options().origin().since();
  // The node has begun a store alone, before it was given --join-to. A recovered node is alone too,
  // but has the only current data.
  const bool began_alone = group.core()->configuration().seats.size() == 1 &&
                           !group.is_on_purpose() && joined.has_leader;
  if (!is_replaced && !began_alone) return {};
  return invalid(advise(group.options().advised,
                        "data directory " + directory + " has another store than that of --join-to",
                        {Advice::Action::kStartEmpty, group.options().log.identity.node}));
}

}  // namespace plumbline::startup
