// Large commands beside leases. With the option `slices`, a delete of a hundred keys takes the path
// and the time of one of a million. The model `mvcc` finds a read that has seen a part of it.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "nodes/base/assert.h"
#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

// Each operation writes many keys, and removes them with one command.
class LargeClient : public StoreLoop {
 public:
  explicit LargeClient(ClientContext context) : StoreLoop(context) {}

 private:
  static constexpr int kKeys = 100;
  static constexpr int kKeysAtOnce = 4;
  static constexpr std::int64_t kTtl = 3;
  enum End : std::uint8_t { kDelete, kDeleteInTxn, kRevoke, kExpire, kEnds };

  void act(Yield& yield) override {
    if (context_.faults_over) return;
    const std::uint64_t end = draw("large.end", kEnds);
    const std::int64_t lease = end == kDelete ? 0 : unique_number();
    if (lease != 0 && !store_.grant(yield, lease, kTtl)) return;
    fill(yield, lease);
    // The command then also removes what an earlier one has made unreadable.
    if (draw("large.compacts", 4) == 0) store_.compact(yield, past(1));
    const std::string first = key(0) + "/";
    const std::string after = key(0) + "0";
    const KvRequest all{.kind = RequestKind::kDelete, .keys = {first, after}};
    if (end == kDelete) ask(yield, all);
    if (end == kDeleteInTxn) ask(yield, {.kind = RequestKind::kTxn, .then = {put(0, kKeys), all}});
    if (end == kRevoke) store_.revoke(yield, lease);
    if (end == kExpire) {
      sleep(yield, seconds(kTtl + 1));
    }
  }

  // Faults may have left the outcome of each revocation and compaction unknown.
  void end(Yield& yield) override {
    const std::int64_t lease = unique_value(context_.slot.next_operation);
    if (store_.grant(yield, lease, kTtl)) store_.revoke(yield, lease);
    store_.compact(yield, past(1));
    StoreLoop::end(yield);
  }

  void fill(Yield& yield, std::int64_t lease) {
    for (int number = 0; number < kKeys && !context_.faults_over;) {
      std::string names[kKeysAtOnce];
      KvRequest txn{.kind = RequestKind::kTxn};
      for (std::string& name : names) {
        name = key(0) + "/" + std::to_string(number);
        KvRequest& one = txn.then.emplace_back(put(0, number++));
        one.keys = {name, {}};
        one.lease = lease;
      }
      if (!ask(yield, txn).succeeded) return;
    }
  }
};

// Reads what one member has, and then that revision again with a linearizable read.
class PastClient : public StoreLoop {
 public:
  explicit PastClient(ClientContext context) : StoreLoop(context) {}

 private:
  static constexpr std::string_view kEveryKey{"\0", 1};
  static constexpr Duration kWaitMax = milliseconds(1500);

  void act(Yield& yield) override {
    KvRequest read = range({kEveryKey, kEveryKey});
    read.serializable = true;
    read.limit = static_cast<std::int64_t>(draw("past.limit", 4));
    const TrueTime begun = context_.recorder.now();
    const std::optional<KvAnswer> present = store_.ask(yield, read);
    if (!present) return;
    read.revision = present->revision;
    read.serializable = false;
    const bool is_answered = store_.ask_past(yield, read).has_value();
    PLUMB_ASSERT(!is_answered || !context_.scenario.faults.empty() || read.revision == 1 ||
                     context_.recorder.now() - begun < kWaitMax,
                 "a read of revision " + std::to_string(read.revision) + " has waited too long");
  }
};

// Renews one lease until the faults are over. REQUIRES: no fault cuts it off from a leader.
class HolderClient : public StoreLoop {
 public:
  explicit HolderClient(ClientContext context) : StoreLoop(context) {
    store_.client().reconnect_after_timeouts();
  }

 private:
  static constexpr std::int64_t kTtl = 2;
  static constexpr Duration kRenewEvery = milliseconds(300);
  static constexpr Duration kWaitMax = milliseconds(500);

  void act(Yield& yield) override {
    const std::int64_t lease = unique_number();
    TrueTime sent = context_.recorder.now();
    // A grant waits for large commands, so its answer may come too late.
    if (!store_.grant(yield, lease, kTtl) || context_.recorder.now() - sent > kWaitMax) return;
    const std::string name = "lease " + std::to_string(lease);
    while (!context_.faults_over) {
      sent = context_.recorder.now();
      const bool is_alive = store_.keep_alive(yield, lease);
      PLUMB_ASSERT(is_alive, name + " has expired although its client kept renewing it");
      PLUMB_ASSERT(!context_.scenario.faults.empty() || context_.recorder.now() - sent < kWaitMax,
                   "a keep-alive of " + name + " has waited too long");
      sleep(yield, kRenewEvery);
    }
  }
};

}  // namespace

std::unique_ptr<Node> make_large_client(ClientContext context) {
  return std::make_unique<LargeClient>(context);
}

std::unique_ptr<Node> make_past_client(ClientContext context) {
  return std::make_unique<PastClient>(context);
}

std::unique_ptr<Node> make_holder_client(ClientContext context) {
  return std::make_unique<HolderClient>(context);
}

}  // namespace plumbline::scenarios
