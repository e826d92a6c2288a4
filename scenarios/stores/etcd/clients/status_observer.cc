#include "scenarios/stores/etcd/clients/status_observer.h"

#include <algorithm>
#include <optional>
#include <string>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kAskStatusEvery = milliseconds(50);
constexpr Duration kStatusWithin = milliseconds(400);

class StatusObserver : public Observer {
 public:
  StatusObserver(World& world, const std::vector<Server>& servers) : world_(world) {
    for (const Server& server : servers) seen_.push_back({server, std::nullopt});
    for (Seen& seen : seen_) {
      world.tasks.spawn("observe", [this, &seen](Yield& yield) { observe(yield, seen); });
    }
  }

  // Each has a leader, and all have applied the same entries, which are all that are committed.
  bool has_recovered() const override {
    const auto& first = seen_.front().status;
    return std::all_of(seen_.begin(), seen_.end(), [&](const Seen& one) {
      return first && one.status && one.status->leader() != 0 &&
             one.status->raftappliedindex() == one.status->raftindex() &&
             one.status->raftindex() == first->raftindex();
    });
  }

  std::optional<NodeId> leader() const override {
    std::optional<NodeId> leader;
    std::uint64_t term = 0;
    for (const Seen& one : seen_) {
      if (!one.status || !leads(*one.status) || one.status->raftterm() < term) continue;
      leader = one.server.node;
      term = one.status->raftterm();
    }
    return leader;
  }

  std::string describe() const override {
    std::string text;
    for (const Seen& one : seen_) {
      text += name_of(one.server.node);
      if (!one.status) {
        text += " does not answer\n";
        continue;
      }
      text += leads(*one.status)          ? " leads"
              : one.status->leader() != 0 ? " follows"
                                          : " has no leader";
      text += " in term " + std::to_string(one.status->raftterm()) + ", committed " +
              std::to_string(one.status->raftindex()) + ", applied " +
              std::to_string(one.status->raftappliedindex()) + "\n";
    }
    return text;
  }

 private:
  struct Seen {
    Server server;
    std::optional<etcdserverpb::StatusResponse> status;  // nothing: the last call has failed
  };

  static bool leads(const etcdserverpb::StatusResponse& status) {
    return status.leader() != 0 && status.leader() == status.header().member_id();
  }

  void observe(Yield& yield, Seen& seen) {
    http2::Client client(world_, seen.server.address);
    for (;;) {
      const http2::Reply reply = client.call(yield, "/etcdserverpb.Maintenance/Status", {},
                                             {.deadline = world_.clock.now() + kStatusWithin});
      if (!reply.status.ok() || !seen.status.emplace().ParseFromString(reply.message)) {
        seen.status.reset();
      }
      world_.tasks.sleep_until(yield, world_.clock.now() + kAskStatusEvery);
    }
  }

  World& world_;
  std::vector<Seen> seen_;
};

}  // namespace

std::unique_ptr<Observer> make_status_observer(World& world, const std::vector<Server>& servers) {
  return std::make_unique<StatusObserver>(world, servers);
}

}  // namespace plumbline::scenarios
