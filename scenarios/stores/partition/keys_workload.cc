#include "nodes/base/hash.h"
#include "scenarios/stores/partition/recorded_partitions.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kRemovePpm = 100'000;  // of the writes
constexpr std::uint64_t kTooMuchPpm = 5'000;
constexpr double kBallastTtlSeconds = 4;

// R-mkv-1, R-mkv-12, R-mkv-30: each key is a register.
class KeysClient : public ClientLoop {
 public:
  explicit KeysClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), store_(context) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    const WorkloadSpec& spec = context_.slot.spec;
    const std::uint64_t kind = context_.random.below(key_for("workload.kind", n), 1'000'000);
    const auto reads = static_cast<std::uint64_t>(spec.read_ppm);
    const auto swaps = static_cast<std::uint64_t>(spec.cas_ppm);
    if (kind < reads / 4) {
      store_.scan(yield, key);
    } else if (kind < reads / 2 && !stages_of(context_.scenario).empty()) {
      store_.read_binlog(yield, key);
    } else if (kind < reads) {
      store_.read(yield, key);
    } else if (kind < reads + swaps) {
      store_.swap(yield, key, unique_value(n));
    } else if (context_.random.chance(key_for("partition.remove", n), kRemovePpm)) {
      store_.remove(yield, key);
    } else if (context_.random.chance(key_for("partition.too_much", n), kTooMuchPpm)) {
      store_.write_too_much(yield, key, unique_value(n));
    } else {
      store_.write(yield, key, unique_value(n));
    }
  }

  void read_back(Yield& yield, const std::string& key) override {
    store_.wait_for_service(yield, key);
    store_.read(yield, key);
  }

  // Faults may have let no operation of some kind succeed. The key is this client's own.
  void end(Yield& yield) override {
    const std::string key = key_name(0) + "c" + std::to_string(context_.slot.id);
    const std::uint64_t n = context_.slot.next_operation;
    store_.write(yield, key, unique_value(n));
    store_.swap(yield, key, unique_value(n + 1));
    store_.remove(yield, key);
  }

  RecordedPartitions store_;
};

class ExpiryClient : public ClientLoop {
 public:
  explicit ExpiryClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), store_(context) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    store_.write_and_outlive(yield, pick_key(n) + "e" + std::to_string(unique_value(n)),
                             unique_value(n));
  }

  RecordedPartitions store_;
};

// Fills small disks. Another workload shows whether writes succeed again after these rows expire.
class BallastClient : public ClientLoop {
 public:
  explicit BallastClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), client_(context.world, client_options(context)) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const WorkloadSpec& spec = context_.slot.spec;
    mkv::UpsertRequest request;
    mkv::Item& row = *request.add_items();
    row.set_key("ballast" + std::to_string(unique_value(n)));
    row.set_ttl_seconds(kBallastTtlSeconds);
    // The engine would compress the padding of the other workloads to nothing.
    for (std::int64_t i = 0; i < spec.value_bytes.low; ++i)
      row.mutable_value()->push_back(static_cast<char>(combine(unique_value(n), i)));
    client_.upsert(yield, request, context_.world.clock.now() + milliseconds(spec.timeout_ms));
  }

  partition::Client client_;
};

}  // namespace

std::unique_ptr<Node> make_partition_ballast_client(ClientContext context) {
  return std::make_unique<BallastClient>(context);
}

std::unique_ptr<Node> make_partition_expiry_client(ClientContext context) {
  return std::make_unique<ExpiryClient>(context);
}

std::unique_ptr<Node> make_partition_keys_client(ClientContext context) {
  return std::make_unique<KeysClient>(context);
}

}  // namespace plumbline::scenarios
