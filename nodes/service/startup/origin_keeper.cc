#include "nodes/service/startup/origin_keeper.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/stamp_codec.h"
#include "nodes/service/directory/listed_nodes.h"

namespace plumbline::startup {
namespace {

const trace::Probe kGivesWay{"startup.second_store_stops", trace::Probe::Need::kOptional};

constexpr Duration kStrangerIsGoneAfter = seconds(3);

}  // namespace

wire::Origin join_origins(const wire::Origin& own, const wire::Origin& other) {
  if (other.cause() != own.cause()) return other.cause() > own.cause() ? other : own;
  if (other.since() != own.since()) return other.since() < own.since() ? other : own;
  // A cluster that has served never waits for its listed nodes again.
  return other.listed() == 0 ? other : own;
}

bool must_give_way(const wire::Origin& own, const raft::Configuration& members, NodeId from,
                   const wire::Origin& other, const witness::Stamp& stamp) {
  // A --restore that was left in the command has restored the other store's backup a second time.
  const bool is_unasked = own.cause() == wire::Origin::BY_DEFAULT ||
                          (own.cause() == wire::Origin::ON_PURPOSE && own.backup() != 0 &&
                           own.backup() == other.backup());
  // If this store has had a node of that number too, the caller is a stranger with a wrong address.
  const auto seat = std::ranges::find(members.seats, from, &raft::Seat::node);
  const bool has_had = seat == members.seats.end() ? from.value < members.next_id.value
                                                   : static_cast<bool>(seat->start);
  return is_unasked && stamp.leads && counts_receiver(stamp) && !has_had;
}

// The rival calls again only a moment after a start.
OriginKeeper::OriginKeeper(World& world, wire::OriginFile file)
    : world_(world), file_(std::move(file)) {
  rival_.claim(file_.older_store(), world.clock.now());
}

std::uint64_t OriginKeeper::rival() const {
  if (origin().cause() == wire::Origin::BY_COMMAND) return 0;
  std::uint64_t found = own_rival();
  for (const auto& [node, one] : rivals_of_members_) found = std::max(found, one.identity());
  return found;
}

std::optional<std::string> OriginKeeper::refusal() const {
  if (rival() != 0) return "this node " + directory::describe_rival(rival(), world_.self, {});
  if (!is_misplaced()) return std::nullopt;
  return "this node refuses clients, because most of its peers belong to another store than its "
         "data; correct the data directory or the addresses of the node that is in the wrong place";
}

void OriginKeeper::note_store(NodeId node, raft::GroupIdentity store) {
  if (store && (has_other_store_.contains(node) || has_other_store_.size() < raft::kMembersMax))
    has_other_store_[node] = group_->is_other_store(store.value);
}

// Local reads need no peer, so they would return the data of the wrong store. This lasts when the
// peers fall silent. A store that has a leader is in the right place, whoever calls it.
bool OriginKeeper::is_misplaced() const {
  if (group_ == nullptr || group_->core() == nullptr || group_->core()->leader()) return false;
  const auto others = std::ranges::count_if(has_other_store_, [](auto one) { return one.second; });
  return 2 * others > std::ssize(has_other_store_) + 1;
}

bool OriginKeeper::waits_to_found() const {
  return !group_->identity() && origin().cause() == wire::Origin::BY_DEFAULT;
}

std::optional<std::string> OriginKeeper::find_awaited() const {
  if (origin().listed() == 0) return std::nullopt;
  std::size_t voters = 0;
  std::set<std::string> addresses;
  if (const raft::Raft* const core = group_->core()) {
    std::map<NodeId, replica::NodeAddresses> nodes = group_->options().nodes();
    // Each later write needs a majority of these voters, even before their entry is committed.
    for (const ReplicaId voter : core->configuration().voters) {
      const replica::NodeAddresses& one = nodes[raft::node_of(core->configuration(), voter)];
      addresses.insert({one.for_nodes, one.for_clients});
      ++voters;
    }
  }
  const auto& others = origin().listed_others();
  return directory::find_awaited({origin().listed(), {others.begin(), others.end()}}, voters,
                                 addresses);
}

std::optional<std::string> OriginKeeper::hold() const {
  const std::optional<std::string> awaited = find_awaited();
  return awaited ? "this node " + directory::describe_wait(*awaited) : awaited;
}

void OriginKeeper::describe(wire::Status& status) const {
  status.set_awaited(find_awaited().value_or(""));
  status.set_rival(rival());
  for (const auto& [node, one] : strangers_) status.add_other_stores(one.store.value);
}

void OriginKeeper::receive(NodeId from, raft::GroupIdentity store, const wire::Origin& origin,
                           std::uint64_t rival) {
  note_store(from, store);
  if (group_->is_other_store(store.value)) {
    if (strangers_.size() < raft::kMembersMax)
      strangers_[from] = {store, origin, world_.clock.now()};
    return;
  }
  // The operator confirms a new store at one of its first members.
  if (!store && origin.cause() == wire::Origin::BY_COMMAND && waits_to_found() &&
      std::ranges::count(group_->options().members, from, &replica::Member::node) != 0) {
    file_.mutable_origin()->set_cause(wire::Origin::BY_COMMAND);
    return save();
  }
  if (!store || !(group_->identity() || store == group_->options().joined_store)) return;
  rivals_of_members_.erase(from);
  if (rival != 0) rivals_of_members_[from].claim(rival, world_.clock.now());
  const wire::Origin joined = join_origins(file_.origin(), origin);
  if (joined.SerializeAsString() == file_.origin().SerializeAsString()) return;
  *file_.mutable_origin() = joined;
  save();
}

bool OriginKeeper::admit(NodeId from, BytesView payload) {
  // The node opens its port when its peers have answered, which is before they introduce
  // themselves.
  if (group_->core() != nullptr && !group_->core()->leader()) {
    BytesView rest = payload;
    note_store(from, replica::take_stamp(rest).value_or(witness::Stamp()).identity);
  }
  // A store that has no leader does no harm. Its directory may only be in the wrong machine.
  if (!has_served_ || file_.created_at() == 0 || !is_stranger(from)) return true;
  const witness::Stamp stamp = replica::take_stamp(payload).value_or(witness::Stamp());
  for (const auto& [node, one] : strangers_) {
    if (one.store == stamp.identity &&
        must_give_way(origin(), group_->core()->configuration(), node, one.origin, stamp))
      rival_.claim(one.store.value, world_.clock.now());
  }
  return true;
}

void OriginKeeper::tick() {
  if (group_->core() == nullptr) return;
  if (waits_to_found()) look_for_confirmation();
  if (!group_->identity()) return;
  has_served_ = has_served_ || group_->core()->leader();
  report_removal();
  watch_rivals();
  const Bytes before = file_.SerializeAsString();
  watch_listed();
  file_.set_had_data(true);
  file_.set_store(group_->identity().value);
  file_.set_older_store(own_rival());
  if (!is_saved_ || file_.SerializeAsString() != before) save();
}

void OriginKeeper::watch_rivals() {
  const Instant now = world_.clock.now();
  std::erase_if(strangers_, [now](const auto& one) {
    return one.second.heard_at + kStrangerIsGoneAfter < now;
  });
  rival_.tick(now);
  for (auto& [node, one] : rivals_of_members_) one.tick(now);
  const bool refused = std::exchange(has_refused_, rival() != 0);
  if (refused && !has_refused_) group_->notice("serves clients again", Notice::Level::kInfo);
  if (!has_refused_) return;
  world_.trace.reached(kGivesWay);
  if (!refused)
    group_->notice(directory::describe_rival(rival(), world_.self, group_->options().advised));
  look_for_confirmation();
}

void OriginKeeper::look_for_confirmation() {
  world_.tasks.spawn("look for confirmation", [this](Yield& yield) {
    if (!directory::is_confirmed(yield, world_.disk)) return;
    file_.mutable_origin()->set_cause(wire::Origin::BY_COMMAND);
    save();
  });
}

void OriginKeeper::watch_listed() {
  const std::optional<std::string> awaited = find_awaited();
  if (!awaited) {
    if (origin().listed() != 0) replica::clear_listed(*file_.mutable_origin());
    if (std::exchange(has_waited_, false)) group_->notice("serves clients", Notice::Level::kInfo);
    return;
  }
  // A node that joins would name itself as missing.
  const bool votes = raft::is_voter(group_->core()->configuration(), group_->options().self);
  if (votes && !std::exchange(has_waited_, true))
    group_->notice(directory::describe_wait(*awaited));
  world_.tasks.spawn("look for confirmation", [this](Yield& yield) {
    if (!directory::is_confirmed(yield, world_.disk)) return;
    replica::clear_listed(*file_.mutable_origin());
    save();
  });
}

// After a failure, the next tick tries again.
void OriginKeeper::save() {
  is_saved_ = false;
  if (std::exchange(is_saving_, true)) return;
  world_.tasks.spawn("save origin", [this](Yield& yield) {
    Status written;
    while (written && !std::exchange(is_saved_, true))
      written = replica::write_origin_file(yield, world_.disk, wire::OriginFile(file_));
    is_saved_ = written.ok();
    is_saving_ = false;
  });
}

void OriginKeeper::report_removal() {
  const raft::Configuration& members = group_->core()->configuration();
  const bool is_removed = group_->options().self < members.next_id &&
                          std::ranges::count(members.seats, world_.self, &raft::Seat::node) == 0;
  if (std::exchange(is_removed_, is_removed) || !is_removed) return;
  group_->notice(advise(group_->options().advised, "was removed from the members of its store",
                        {Advice::Action::kStop, world_.self}));
}

}  // namespace plumbline::startup
