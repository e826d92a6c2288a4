#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "nodes/controller/guard.h"
#include "nodes/controller/namespaces/machine.h"
#include "nodes/controller/timekeeper.h"

namespace plumbline::controller {

// A snapshot replaces the machine of a group, so ask again after each suspension.
inline const namespaces::Machine& machine_of(const replica::Group& group) {
  return dynamic_cast<const namespaces::Machine&>(group.state());
}

// What requests do to the namespaces, whichever protocol has brought them and whichever member
// leads. They wait some seconds for a leader if there is none.
class Store {
 public:
  static constexpr std::size_t kCommandBytesMax = 3 << 20;

  // Serves other members by `server`. REQUIRES: the group has a namespaces::Machine that reports to
  // `live`. Group and server live as long as the node, as this does.
  Store(World& world, replica::Group& group, http2::Server& server, std::shared_ptr<LiveState> live,
        Options options);

  // The first step of each request.
  std::optional<Refusal> admit(Yield& yield, const Access& access);

  struct Written {
    std::optional<Refusal> refusal;
    Revision revision;
    std::string text;  // of namespaces::Outcome
  };
  // Ends when the command is durable, and visible on this member.
  Written write(Yield& yield, const Access& access, namespaces::Command command);
  // For a new session.
  std::uint64_t next_nonce();

  // Ends when this member has all writes that were answered before the call, and no expired key.
  std::optional<Refusal> catch_up(Yield& yield);
  // Shows the tables as this member has them. `view` runs on a worker, so it must not touch the
  // node. After a refusal, the client must learn nothing of what the view has seen.
  std::optional<Refusal> show(Yield& yield, const Access& access,
                              const namespaces::Machine::View& view);
  // Both together.
  std::optional<Refusal> read(Yield& yield, const Access& access,
                              const namespaces::Machine::View& view);

  struct Found {
    std::optional<Refusal> refusal;
    std::optional<namespaces::Entry> entry;
    Revision revision;  // of the store
    Revision changed;   // the namespace has not changed after it
  };
  // Reads one key of the namespace of `access`, now or as it was.
  Found find(Yield& yield, const Access& access, const std::string& key,
             std::optional<Revision> at = {});

  // Like catch_up(), without regard to expiry.
  std::optional<Refusal> reach_leader(Yield& yield);

  // The member then fetches the state from another one, or halts.
  Refusal report_damage(const Error& error);

  const namespaces::Machine& machine() const { return machine_of(group_); }
  log::SpaceClaim borrow_reserve() { return group_.borrow_reserve(); }
  World& world() const { return world_; }
  const replica::Group& group() const { return group_; }
  LiveState& live() { return *live_; }
  const forward::Executor& executor() const { return executor_; }
  const Guard& guard() const { return guard_; }
  const Options& options() const { return options_; }

 private:
  forward::Options forwarding();
  std::optional<Refusal> expire(Yield& yield, std::optional<Duration> first);

  World& world_;
  replica::Group& group_;
  const std::shared_ptr<LiveState> live_;
  const Options options_;
  const Guard guard_;
  forward::Executor executor_;
  Timekeeper timekeeper_;
  std::uint64_t nonces_ = 0;
};

}  // namespace plumbline::controller
