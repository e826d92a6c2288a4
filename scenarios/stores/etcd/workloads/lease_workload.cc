#include <algorithm>
#include <utility>

#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kTtlMin = 2;  // seconds
constexpr std::uint64_t kTtlMax = 4;
constexpr Duration kLookAgainAfter = milliseconds(500);

// R-etcd-5, 6: each client attaches keys to leases, keeps some leases alive and forgets them, so
// that they expire during the run. At the end it waits until all have.
class LeaseClient : public StoreLoop {
 public:
  explicit LeaseClient(ClientContext context) : StoreLoop(context) {}

 private:
  void act(Yield& yield) override {
    const auto reads = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
    if (draw("workload.kind", 1'000'000) < reads) {
      ask(yield, range(all_keys()));
      return;
    }
    if (lease_ == 0) return begin(yield);
    switch (draw("lease.kind", 12)) {
      case 0: lease_ = 0; return;  // from now on nobody keeps it alive
      case 1: store_.revoke(yield, std::exchange(lease_, 0)); return;
      case 2:
      case 3:
      case 4:
      case 5: return keep_alive(yield);
      case 6: ask(yield, put(chosen())); return;  // no longer attached
      case 7: return renew_at_last_moment(yield);
      default: return attach(yield);
    }
  }

  void begin(Yield& yield) {
    const auto ttl = static_cast<std::int64_t>(draw("lease.ttl", kTtlMax - kTtlMin + 1) + kTtlMin);
    ttl_ = seconds(ttl);
    // A number that the client chooses is known also when the answer is lost.
    lease_ = store_.grant(yield, unique_number(), ttl) ? unique_number() : 0;
    if (lease_ != 0) attach(yield);
  }

  void keep_alive(Yield& yield) {
    if (!store_.keep_alive(yield, lease_)) lease_ = 0;
  }

  // The request arrives shortly before the lease expires, or while it is being revoked.
  void renew_at_last_moment(Yield& yield) {
    keep_alive(yield);
    if (lease_ == 0 || context_.faults_over || draw("lease.last_moment", 2) == 0) return;
    const std::int64_t span_us = 3 * context_.scenario.network.latency_us.high;
    const auto early_us =
        static_cast<std::int64_t>(draw("lease.early", static_cast<std::uint64_t>(span_us) + 1));
    sleep(yield, ttl_ - microseconds(early_us));
    keep_alive(yield);
  }

  // Several keys at once: their lease ends for all of them in one revision.
  void attach(Yield& yield) {
    KvRequest txn{.kind = RequestKind::kTxn};
    const int count = 1 + static_cast<int>(draw("lease.keys", 3));
    for (int part = 0; part < count; ++part) {
      txn.then.push_back(put(chosen() + static_cast<std::uint64_t>(part), part));
      txn.then.back().lease = lease_;
    }
    ask(yield, txn);
  }

  void end(Yield& yield) override {
    // With slow elections, no revocation may have succeeded during the faults.
    next_operation();
    if (lease_ == 0) begin(yield);
    if (lease_ != 0) store_.revoke(yield, std::exchange(lease_, 0));
    while (may_be_leased(store_.ask(yield, range(all_keys())))) {
      sleep(yield, kLookAgainAfter);
    }
    StoreLoop::end(yield);
  }

  static bool may_be_leased(const std::optional<KvAnswer>& answer) {
    if (!answer) return true;
    const auto response = checker::mvcc::parse_response(answer->response);
    return std::any_of(response.kvs.begin(), response.kvs.end(),
                       [](const auto& kv) { return kv.lease != 0; });
  }

  std::int64_t lease_ = 0;  // that it keeps alive; 0: none
  Duration ttl_;            // of that lease
};

}  // namespace

std::unique_ptr<Node> make_lease_client(ClientContext context) {
  return std::make_unique<LeaseClient>(context);
}

}  // namespace plumbline::scenarios
