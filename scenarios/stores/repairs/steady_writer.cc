// The workload `steady`: a state that no engine can compress away, and writes at a known rate.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "nodes/base/base64.h"
#include "nodes/base/hash.h"
#include "nodes/base/parse_number.h"
#include "scenarios/stores/repairs/repair_check.h"
#include "scenarios/stores/repairs/store_calls.h"
#include "scenarios/stores/repairs/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::repairs {
namespace {

using checker::Outcome;

constexpr std::uint64_t kHotKeys = 8;
constexpr Duration kRetryAfter = milliseconds(100);

class SteadyWriter final : public scenarios::ClientLoop {
 public:
  explicit SteadyWriter(scenarios::ClientContext context)
      : ClientLoop(context, scenarios::Pace::kAfterAnswer) {
    if (cluster_ == nullptr) return;
    check_.emplace(*cluster_, context_);
    sample();
  }

 private:
  std::uint64_t keys() const { return static_cast<std::uint64_t>(context_.slot.spec.keys.low); }
  Instant now() const { return context_.world.clock.now(); }
  Instant deadline() const { return now() + milliseconds(context_.slot.spec.timeout_ms); }
  void pause(Yield& yield) const { context_.world.tasks.sleep_until(yield, now() + kRetryAfter); }

  void sample() {
    check_->sample();
    context_.world.tasks.call_at(now() + Lags::kSampleEvery, [this] { sample(); });
  }

  // Writes that a lagging member forwards would pass its link three times.
  const client::Server& server() const {
    const std::optional<NodeId> leader = cluster_ == nullptr ? std::nullopt : cluster_->leader();
    return context_.servers[leader ? leader->value - 1 : failures_ % context_.servers.size()];
  }

  void before_first_operation(Yield& yield) override {
    for (std::uint64_t key = 1; key <= keys() && !context_.faults_over;) {
      if (write(yield, key, context_.slot.next_operation++)) {
        ++key;
      } else {
        pause(yield);
      }
    }
  }

  void operate(Yield& yield, std::uint64_t n) override {
    const std::uint64_t hot = context_.random.below(key_for("workload.key", n), kHotKeys);
    const Instant began = now();
    const bool is_done = write(yield, 1 + hot * keys() / kHotKeys, n);
    if (!check_) return;
    check_->note_lost_time(now() - began);
    if (!is_done) check_->note_lost_time(milliseconds(context_.slot.spec.think_ms.high));
  }

  // The number of the write, a colon, and noise.
  Bytes value_of(std::int64_t number) const {
    Bytes noise;
    for (std::int64_t i = 0; i < context_.slot.spec.value_bytes.low * 3 / 4; i += 8) {
      const std::uint64_t bits = combine(mix(number), i);
      noise.append(reinterpret_cast<const char*>(&bits), sizeof bits);
    }
    return std::to_string(number) + ":" + encode_base64(noise);
  }

  bool write(Yield& yield, std::uint64_t key, std::uint64_t n) {
    const std::size_t index =
        context_.recorder.invoked(context_.slot.id, checker::Function::kWrite, key_name(key),
                                  {checker::Value(unique_value(n))});
    const Outcome outcome =
        calls_.write(yield, server(), key_name(key), value_of(unique_value(n)), deadline()).outcome;
    context_.recorder.answered(index, outcome);
    failures_ += outcome == Outcome::kOk ? 0 : 1;
    return outcome == Outcome::kOk;
  }

  void read_back(Yield& yield, const std::string& key) override {
    for (;; ++failures_, pause(yield)) {
      const std::size_t index =
          context_.recorder.invoked(context_.slot.id, checker::Function::kRead, key, {});
      const StoreCalls::Answer answer = calls_.read(yield, server(), key, deadline());
      context_.recorder.answered(index, answer.outcome, {number_in(answer.value)});
      if (answer.outcome == Outcome::kOk) return;
    }
  }

  // No write has the number -1.
  checker::Value number_in(const std::optional<Bytes>& value) const {
    if (!value) return {};
    const auto number = parse_number<std::int64_t>(BytesView(*value).substr(0, value->find(':')));
    return checker::Value(number && *value == value_of(*number) ? *number : std::int64_t{-1});
  }

  const scenarios::RaftCluster* const cluster_ = cluster_of(context_);
  StoreCalls calls_{context_};
  std::optional<RepairCheck> check_;
  std::size_t failures_ = 0;
};

}  // namespace

std::unique_ptr<Node> make_steady_writer(scenarios::ClientContext context) {
  return std::make_unique<SteadyWriter>(context);
}

}  // namespace plumbline::repairs
