#include <algorithm>

#include "scenarios/stores/partition/recorded_partitions.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kBatchMax = 3;

// R-mkv-2, R-mkv-30: nobody sees a part of a batch.
class BatchesClient : public ClientLoop {
 public:
  explicit BatchesClient(ClientContext context)
      : ClientLoop(context, Pace::kAfterAnswer), store_(context) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    const WorkloadSpec& spec = context_.slot.spec;
    const std::uint64_t kind = context_.random.below(key_for("workload.kind", n), 1'000'000);
    const auto reads = static_cast<std::uint64_t>(spec.read_ppm);
    if (kind < reads) return store_.read_in_transaction(yield, key);
    const bool if_unchanged = kind < reads + static_cast<std::uint64_t>(spec.cas_ppm);
    store_.write_batch(yield, batch(key, n), unique_value(n), if_unchanged);
  }

  void read_back(Yield& yield, const std::string& key) override {
    store_.read_in_transaction(yield, key);
  }

  // The key, and some others.
  std::vector<std::string> batch(const std::string& key, std::uint64_t n) const {
    std::vector<std::string> keys{key};
    const std::uint64_t count = 1 + context_.random.below(key_for("partition.batch", n), kBatchMax);
    const auto all = static_cast<std::uint64_t>(context_.slot.spec.keys.low);
    for (std::uint64_t number = 1; number <= all && keys.size() < count; ++number) {
      const std::string other = key_name(1 + (n + number) % all);
      if (other != key) keys.push_back(other);
    }
    return keys;
  }

  RecordedPartitions store_;
};

}  // namespace

std::unique_ptr<Node> make_partition_batches_client(ClientContext context) {
  return std::make_unique<BatchesClient>(context);
}

}  // namespace plumbline::scenarios
