#include "scenarios/subjects/script/command_client.h"

#include <algorithm>
#include <any>
#include <memory>
#include <optional>

#include "scenarios/subjects/script/client_process.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/workload/client_loop.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::harness {
namespace {

constexpr Duration kLookAtCommandEvery = milliseconds(10);

class CommandClient final : public scenarios::ClientLoop {
 public:
  explicit CommandClient(const scenarios::ClientContext& context)
      : ClientLoop(context, scenarios::Pace::kAfterAnswer),
        run_(*std::any_cast<ScriptClients*>(context.recorder.reference())->tests),
        listed_(scenarios::Timetable::find(context, scenarios::kOperationCall)) {}

 private:
  void wait_while(Yield& yield, const auto& holds) {
    World& world = context_.world;
    while (holds()) world.tasks.sleep_until(yield, world.clock.now() + kLookAtCommandEvery);
  }

  void before_first_operation(Yield& yield) override {
    wait_while(yield, [this] { return !context_.recorder.stages().faults_began; });
    if (!run_.has_commands()) context_.slot.spec.operations = 0;
  }

  // Most commands take only milliseconds, so half of them start together with the one before.
  // Waits for the nodes can make the faults last much longer than planned. Therefore the pauses
  // grow as the second half of the budget is used.
  Duration draw_pause(std::int64_t rate) {
    const scenarios::WorkloadSpec& spec = context_.scenario.workloads.front();
    const std::int64_t budget = spec.clients.low * spec.operations.high;
    const auto left = std::max<std::int64_t>(1, budget - static_cast<std::int64_t>(run_.starts()));
    const Duration mean = seconds(1) / rate * std::max(budget, 2 * left) / (2 * left);
    const Key key = key_for("commands.pause", turns_++);
    return std::max(Duration(), context_.random.between(key, Duration(), mean * 8) - mean * 4);
  }

  // The free clients take the next time in turn, so no start waits for the end of a command.
  void await_turn(Yield& yield) {
    const std::int64_t rate = context_.scenario.option(scenarios::kRateOption);
    if (rate == 0 || listed_) return;
    scenarios::Recorder& recorder = context_.recorder;
    const TrueTime turn = std::max(recorder.now(), recorder.stages().next_call);
    recorder.stages().next_call = turn + draw_pause(rate);
    wait_while(yield, [&] { return recorder.now() < turn && !context_.faults_over; });
  }

  // A listed operation without a call was still waiting for its turn when the faults ended.
  void operate(Yield& yield, std::uint64_t n) override {
    if (listed_ && !listed_->take(n)) return;
    const std::uint64_t bits = context_.random.bits(key_for("commands.choice", n));
    wait_while(yield, [&] {
      await_turn(yield);
      return !context_.faults_over && !run_.start_some(context_.slot.id, n, bits);
    });
    wait_while(yield, [this] { return run_.is_busy(context_.slot.id); });
  }

  void end(Yield& yield) override {
    wait_while(yield, [this] { return !run_.is_over(); });
  }

  CommandRun& run_;
  std::optional<scenarios::Timetable> listed_;
  std::uint64_t turns_ = 0;
};

}  // namespace

scenarios::Workload commands_workload() {
  return {scenarios::kCommandsWorkload, "", [](const scenarios::ClientContext& context) {
            return std::make_unique<CommandClient>(context);
          }};
}

}  // namespace plumbline::harness
