#include <map>
#include <string>
#include <vector>

#include "network/http1/effect.h"
#include "nodes/base/base64.h"
#include "nodes/ring/quorum/merger.h"
#include "scenarios/stores/ring/judging_client.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"

namespace plumbline::scenarios {
namespace {

// Writes parts of a counter that no other client uses, and deletes it now and then. A read must
// have exactly the greatest count of each part since the last delete, although an owner that has
// missed the delete still has the earlier parts. Needs the option "counter".
class MergesClient final : public JudgingClient {
 public:
  explicit MergesClient(ClientContext context)
      : JudgingClient(context, ring_servers(context.scenario, context.servers),
                      ring_api_key(context.scenario)) {}

 private:
  std::string key() const { return own_name() + "-" + std::to_string(generation_); }

  void act(Yield& yield) override {
    const std::uint64_t choice = below(6);
    if (choice < 2) return read(yield);
    if (choice == 2) {
      if (change(yield, {"DELETE", "/kv/" + key()})) parts_.clear();
      return;
    }
    const std::string name = "p" + std::to_string(below(6));
    const std::uint64_t count = below(100);
    const nlohmann::json object = {{"key", key()},
                                   {"value", encode_base64(name + "=" + std::to_string(count))}};
    if (!change(yield, {"POST", "/kv", "", {}, dump_json(object)})) return;
    if (parts_[name] < count) parts_[name] = count;
  }

  // After an unknown outcome, the client goes on with a new key.
  bool change(Yield& yield, const http1::Request& request) {
    const auto reply = expect(yield, request, {200, 503, 504, 507});
    if (http1::leaves_doubt(reply)) {
      ++generation_;
      parts_.clear();
    }
    return reply.status == 200;
  }

  void read(Yield& yield) {
    const auto reply = expect(yield, {"GET", "/kv/" + key()}, {parts_.empty() ? 404 : 200, 503});
    if (reply.status != 200) return;
    std::string merged;
    for (const auto& [name, count] : parts_) {
      merged += (merged.empty() ? "" : ",") + name + "=" + std::to_string(count);
    }
    require(decode_base64(object_in(reply).value("value", "")) == merged,
            "the value should be " + merged);
    if (samples_.size() < kSamplesMax) samples_.push_back(merged);
  }

  // A run meets few of the orders in which copies can arrive. The merger's laws cover the others.
  void end(Yield& yield) override {
    read(yield);
    const auto broken = quorum::check_merger(quorum::CounterMerger(), samples_);
    require(!broken, broken.value_or(""));
  }

  static constexpr std::size_t kSamplesMax = 4;

  std::vector<Bytes> samples_;
  std::uint64_t generation_ = 0;
  std::map<std::string, std::uint64_t> parts_;
};

}  // namespace

std::unique_ptr<Node> make_merges_client(ClientContext context) {
  return std::make_unique<MergesClient>(context);
}

}  // namespace plumbline::scenarios
