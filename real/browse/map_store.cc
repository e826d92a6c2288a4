#include "nodes/client/kv_client.h"
#include "nodes/replica/attempts.h"
#include "nodes/replica/group.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"
#include "real/browse/plain_stores.h"

namespace plumbline::browse {
namespace {

constexpr char kFullDisk[] = "a disk is full, on the leader or on a follower that it needs";

constexpr std::size_t kMapPageBytes = 128 << 10;

replica::Command command_of(const Write& write, const Found& seen) {
  using Kind = replica::CommandKind;
  const Kind stores = write.if_revision ? Kind::kCompareAndSwap : Kind::kPut;
  return {.kind = write.value ? stores : Kind::kDelete,
          .key = write.key,
          .value = write.value.value_or(""),
          .expected = write.value && seen.version ? seen.version->value : std::nullopt};
}

class MapStore final : public PlainStore {
 public:
  MapStore(World& world, replica::Group& group) : world_(world), group_(group) {}

  Traits traits() const override { return {.name = "map"}; }

  Page read_page(Yield& yield, const Bytes& prefix, const Bytes& after) override {
    if (!replica::catch_up(yield, world_, group_, deadline())) return {no_leader()};
    Page page;
    std::size_t bytes = 0;
    for (auto one = map().values().lower_bound(std::max(prefix, after));
         one != map().values().end() && one->first.starts_with(prefix); ++one) {
      if (bytes >= kMapPageBytes) {
        page.next = one->first;
        break;
      }
      bytes += one->first.size() + one->second.size();
      page.items.push_back({.key = one->first, .value = one->second});
    }
    return page;
  }

  Found find(Yield& yield, const Bytes& key) override {
    if (!replica::catch_up(yield, world_, group_, deadline())) return {no_leader()};
    const std::optional<Bytes> value = map().get(key);
    if (!value) return {};
    return {.version = Version{.key = key, .value = value, .revision = tag_of(value)}};
  }

  Written write(Yield& yield, const Write& write, const Found& seen) override {
    const replica::Command command = command_of(write, seen);
    const bool leads = group_.leader_node() == world_.self;
    return {leads ? propose(yield, command) : forward(yield, command), tag_of(write.value)};
  }

 private:
  Instant deadline() const { return world_.clock.now() + kStoreWait; }
  const replica::StateMachine& map() const {
    return static_cast<const replica::MapMachine&>(group_.state()).map();
  }

  std::optional<Refusal> propose(Yield& yield, const replica::Command& command) {
    const Instant end = deadline();
    const replica::Reply reply = replica::try_until(yield, world_, end, [&] {
      return replica::wait_for(yield, world_, end, [&](replica::Done done) {
        group_.propose(group_.options().encode_command(command), std::move(done));
      });
    });
    if (reply.how == replica::Ended::kUnknown) return unknown_outcome();
    if (reply.how == replica::Ended::kNoSpace) return Refusal{507, kFullDisk};
    if (reply.how != replica::Ended::kDone) return no_leader();
    if (reply.answer.outcome == machine::Outcome::kMismatch) return Refusal{kConditionFailed};
    return std::nullopt;
  }

  // The members of a map do not forward commands, so this one acts as a client of the leader.
  std::optional<Refusal> forward(Yield& yield, const replica::Command& command) {
    const NodeId leader = group_.leader_node();
    const auto& nodes = group_.options().nodes;
    const auto address = parse_address(leader && nodes ? nodes()[leader].for_clients : "");
    if (!address) return no_leader();
    client::KvClient store(
        world_, {.servers = {{leader, route_to(world_.streams, leader).value_or(*address)}},
                 .attempt_timeout = kStoreWait,
                 .session = false});
    using Kind = replica::CommandKind;
    const Bytes& key = command.key;
    const client::Outcome outcome =
        command.kind == Kind::kDelete ? store.remove(yield, key, deadline())
        : command.kind == Kind::kPut
            ? store.put(yield, key, command.value, deadline())
            : store.compare_and_swap(yield, key, command.expected, command.value, deadline());
    if (outcome.fate == client::Fate::kOk) return std::nullopt;
    if (outcome.fate == client::Fate::kUnknown) return unknown_outcome();
    if (outcome.result == wire::ClientReply::NO_SPACE) return Refusal{507, kFullDisk};
    return outcome.mismatch ? Refusal{kConditionFailed} : no_leader();
  }

  World& world_;
  replica::Group& group_;
};

}  // namespace

std::shared_ptr<PlainStore> store_of_map(World& world, replica::Group& group) {
  const bool is_map = dynamic_cast<const replica::MapMachine*>(&group.state()) != nullptr;
  // A program's own check of rights sees only frames, and these routes would bypass it.
  return is_map && !group.options().authorize ? std::make_shared<MapStore>(world, group) : nullptr;
}

}  // namespace plumbline::browse
