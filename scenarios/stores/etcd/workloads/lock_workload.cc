#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/lock.pb.h"
#include "nodes/base/hex.h"
#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

// R-etcd-22: each operation takes a lock under a new lease, writes to the lock's resource, and
// releases the lock. Nobody keeps a lease alive while it waits, and some holders stall for longer
// than their lease. Then only the fencing token protects the resource.
class LockClient final : public StoreLoop {
 public:
  LockClient(ClientContext context, const char* model) : StoreLoop(context) {
    context.recorder.history().meta.semantics = model;
  }

 private:
  using Function = checker::Function;
  using Value = checker::Value;
  using Fate = CallResult::Fate;

  static constexpr std::uint64_t kLeaseSecondsMin = 2;
  static constexpr std::uint64_t kLeaseSecondsMax = 4;
  static constexpr std::uint64_t kStallOneIn = 8;
  static constexpr int kAttemptsMax = 4;

  void act(Yield& yield) override {
    const auto ttl = static_cast<std::int64_t>(
        kLeaseSecondsMin + draw("lock.ttl", kLeaseSecondsMax - kLeaseSecondsMin + 1));
    const bool stalls = !context_.faults_over && draw("lock.stalls", kStallOneIn) == 0;
    use_lock(yield, key(chosen()), ttl, stalls ? seconds(ttl + 2) : milliseconds(20));
  }

  // No key that a waiter or a holder has left keeps a lock for ever.
  void end(Yield& yield) override {
    do {
      next_operation();
    } while (!use_lock(yield, key(context_.slot.id), kLeaseSecondsMax, {}));
  }
  void read_back(Yield& /*yield*/, const std::string& /*key*/) override {}

  // True if the resource has taken the write.
  bool use_lock(Yield& yield, const std::string& name, std::int64_t ttl, Duration work) {
    const std::int64_t lease = unique_number();
    if (!store_.grant(yield, lease, ttl)) {
      sleep(yield, milliseconds(100));
      return false;
    }
    const bool cleans_up = !gives_up();
    bool has_written = false;
    if (const std::optional<v3lockpb::LockResponse> held = acquire(yield, name, lease)) {
      store_.keep_alive(yield, lease);
      read_owner(yield, name, held->header().revision());
      sleep(yield, work);
      has_written = write_resource(yield, name, held->fencing_token());
      if (cleans_up) release(yield, name, held->key());
    }
    if (cleans_up) store_.revoke(yield, lease);
    return has_written;
  }

  // An attempt that is given up and the next one race for the same key.
  std::optional<v3lockpb::LockResponse> acquire(Yield& yield, const std::string& name,
                                                std::int64_t lease) {
    const std::size_t index = invoked(Function::kAcquire, name);
    v3lockpb::LockRequest request;
    request.set_name(name);
    request.set_lease(lease);
    StoreClient& client = store_.client();
    CallResult result;
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
      result = client.call_at(yield, client.server(), "/v3lockpb.Lock/Lock",
                              request.SerializeAsString());
      if (result.fate == Fate::kOk || result.problem.ends_with("lease not found") ||
          result.problem.ends_with("session is expired")) {
        break;
      }
      client.move_to(context_.slot.id + ++moves_);
    }
    v3lockpb::LockResponse held;
    if (result.fate == Fate::kOk) held.ParseFromString(result.message);
    // etcd itself answers without a token.
    if (result.fate == Fate::kOk && held.fencing_token() == 0) {
      etcdserverpb::RangeRequest own;
      own.set_key(held.key());
      own.set_revision(held.header().revision());
      held.set_fencing_token(read_created(yield, own, result));
    }
    // An earlier attempt may have left a key.
    if (held.fencing_token() == 0) result.fate = Fate::kUnknown;
    store_.record(index, result, {}, held.fencing_token());
    return result.fate == Fate::kOk ? std::optional(std::move(held)) : std::nullopt;
  }

  void read_owner(Yield& yield, const std::string& name, std::int64_t revision) {
    const std::size_t index = invoked(Function::kGet, name);
    etcdserverpb::RangeRequest first;
    first.set_key(name + '/');
    first.set_range_end(name + static_cast<char>('/' + 1));
    first.set_revision(revision);
    first.set_sort_target(etcdserverpb::RangeRequest::CREATE);
    first.set_sort_order(etcdserverpb::RangeRequest::ASCEND);
    CallResult result;
    const std::int64_t token = read_created(yield, first, result);
    store_.record(index, result, {token == 0 ? Value() : Value(token)}, revision);
  }

  // The create revision of the first key that is found; 0 if there is none.
  std::int64_t read_created(Yield& yield, const etcdserverpb::RangeRequest& request,
                            CallResult& result) {
    result =
        store_.client().call(yield, "/etcdserverpb.KV/Range", request.SerializeAsString(), true);
    etcdserverpb::RangeResponse found;
    found.ParseFromString(result.message);
    return found.kvs().empty() ? 0 : found.kvs(0).create_revision();
  }

  // The resource is a key with the greatest token that has written to it.
  bool write_resource(Yield& yield, const std::string& name, std::int64_t token) {
    const std::string resource = name + "-resource";
    const std::size_t index =
        invoked(Function::kWrite, resource, Value::List(1, Value::List{token, unique_number()}));
    const std::string digits = hex16(static_cast<std::uint64_t>(token));
    etcdserverpb::TxnRequest txn;
    etcdserverpb::Compare& is_stale = *txn.add_compare();
    is_stale.set_key(resource);
    is_stale.set_target(etcdserverpb::Compare::VALUE);
    is_stale.set_result(etcdserverpb::Compare::GREATER);
    is_stale.set_value(digits);
    etcdserverpb::PutRequest& write = *txn.add_failure()->mutable_request_put();
    write.set_key(resource);
    write.set_value(digits);
    CallResult result =
        store_.client().call(yield, "/etcdserverpb.KV/Txn", txn.SerializeAsString(), false);
    etcdserverpb::TxnResponse response;
    response.ParseFromString(result.message);
    if (response.succeeded()) result = {Fate::kRefused, {}, "the token is too old", result.server};
    store_.record(index, result, {}, response.header().revision());
    return result.fate == Fate::kOk;
  }

  void release(Yield& yield, const std::string& name, const std::string& held) {
    const std::size_t index = invoked(Function::kRelease, name);
    v3lockpb::UnlockRequest request;
    request.set_key(held);
    store_.record(
        index,
        store_.client().call(yield, "/v3lockpb.Lock/Unlock", request.SerializeAsString(), false),
        {}, std::nullopt);
  }

  std::size_t invoked(Function function, const std::string& name, Value::List arguments = {}) {
    return context_.recorder.invoked(context_.slot.id, function, name, std::move(arguments));
  }

  std::size_t moves_ = 0;
};

}  // namespace

std::unique_ptr<Node> make_lock_client(ClientContext context) {
  return std::make_unique<LockClient>(context, "leased-lock");
}

std::unique_ptr<Node> make_believed_lock_client(ClientContext context) {
  return std::make_unique<LockClient>(context, "believed-lock");
}

}  // namespace plumbline::scenarios
