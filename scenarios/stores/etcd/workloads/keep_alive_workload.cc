#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "nodes/base/assert.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

constexpr int kHeldLeases = 200;
constexpr std::int64_t kHeldSeconds = 10;
constexpr Duration kRetryPause = milliseconds(50);
constexpr char kGrant[] = "/etcdserverpb.Lease/LeaseGrant";

// Each operation renews many leases on one stream, and changes the server if that takes too long.
// No lease may expire, so the faults must always leave a way to the leader. The leases have no
// keys, and are not in the history.
class KeepAliveClient : public StoreLoop {
 public:
  explicit KeepAliveClient(ClientContext context) : StoreLoop(context) {}

 private:
  void act(Yield& yield) override {
    World& world = context_.world;
    // A client that has paused cannot expect its leases to exist.
    if (world.clock.now() > idle_since_ + seconds(kHeldSeconds) / 3) leases_.clear();
    if (leases_.empty()) grant(yield);
    for (std::set<std::int64_t> due = leases_; !renew(yield, due); ++server_) {
      sleep(yield, kRetryPause);
    }
    idle_since_ = world.clock.now();
  }

  // Clients that change servers would hide a follower that cannot reach its leader, so each server
  // must serve a write. REQUIRES: all servers are members at the end.
  void end(Yield& yield) override {
    etcdserverpb::LeaseGrantRequest request;
    request.set_ttl(kHeldSeconds);
    const Bytes message = request.SerializeAsString();
    for (const client::Server& server : context_.servers) {
      while (store_.client().call_at(yield, server, kGrant, message).fate !=
             CallResult::Fate::kOk) {
        sleep(yield, kRetryPause);
      }
    }
    StoreLoop::end(yield);
  }

  const Address& address() const {
    return context_.servers[server_ % context_.servers.size()].address;
  }
  http2::CallOptions one_attempt() const {
    return {
        .deadline = context_.world.clock.now() + milliseconds(context_.slot.spec.attempt_ms.low),
        .metadata = as_root(context_.recorder)};
  }

  void grant(Yield& yield) {
    http2::Client client(context_.world, address());
    const http2::CallOptions options = one_attempt();
    etcdserverpb::LeaseGrantRequest request;
    request.set_ttl(kHeldSeconds);
    std::vector<http2::ClientCall> calls;
    for (int i = 0; i < kHeldLeases; ++i) {
      calls.push_back(client.begin(yield, kGrant, options));
      if (!calls.back().write(yield, request.SerializeAsString())) break;
      calls.back().finish_writing();
    }
    for (http2::ClientCall& call : calls) {
      etcdserverpb::LeaseGrantResponse granted;
      const std::optional<Bytes> message = call.read(yield);
      if (message && granted.ParseFromString(*message)) leases_.insert(granted.id());
    }
  }

  // Removes the leases that it has renewed. True: none is left.
  bool renew(Yield& yield, std::set<std::int64_t>& due) {
    http2::Client client(context_.world, address());
    http2::ClientCall call =
        client.begin(yield, "/etcdserverpb.Lease/LeaseKeepAlive", one_attempt());
    for (const std::int64_t lease : due) {
      etcdserverpb::LeaseKeepAliveRequest request;
      request.set_id(lease);
      call.write(yield, request.SerializeAsString());
    }
    // Most clients keep the stream open while they wait.
    if (context_.slot.id % 2 == 0) call.finish_writing();
    for (std::optional<Bytes> message; !due.empty() && (message = call.read(yield));) {
      etcdserverpb::LeaseKeepAliveResponse renewed;
      renewed.ParseFromString(*message);
      PLUMB_ASSERT(renewed.ttl() == kHeldSeconds, "lease " + std::to_string(renewed.id()) +
                                                      " has expired although it was renewed");
      due.erase(renewed.id());
    }
    return due.empty();
  }

  std::set<std::int64_t> leases_;
  Instant idle_since_;
  std::size_t server_ = context_.slot.id;
};

}  // namespace

std::unique_ptr<Node> make_keep_alive_client(ClientContext context) {
  return std::make_unique<KeepAliveClient>(context);
}

}  // namespace plumbline::scenarios
