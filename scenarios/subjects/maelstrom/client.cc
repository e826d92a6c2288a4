#include "scenarios/subjects/maelstrom/client.h"

#include <any>
#include <optional>
#include <set>
#include <utility>

#include "scenarios/subjects/maelstrom/ending.h"
#include "scenarios/subjects/maelstrom/session.h"

namespace plumbline::programs {
namespace {

class ProgramClient final : public Node {
 public:
  explicit ProgramClient(const scenarios::ClientContext& context)
      : world_(context.world),
        slot_(context.slot),
        cluster_(*std::any_cast<ProgramCluster*>(context.recorder.reference())),
        session_(world_, cluster_, slot_.id) {
    await_call();
    world_.tasks.spawn("workload", [this](Yield& yield) { run(yield); });
  }

 private:
  void wait(Yield& yield, Duration time) {
    world_.tasks.sleep_until(yield, world_.clock.now() + time);
  }

  void await_call() {
    cluster_.arrivals().await(slot_.id, [this](std::optional<Call> call) {
      call_ = std::move(call);
      world_.tasks.call_at(world_.clock.now(), [this] { has_arrived_.set(); });
    });
  }

  void run(Yield& yield) {
    for (has_arrived_.wait(yield); call_; has_arrived_.wait(yield)) {
      has_arrived_.clear();
      while (cluster_.is_starting()) wait(yield, milliseconds(5));
      ++slot_.next_operation;
      session_.perform(yield, *call_);
      await_call();
    }
    std::set<std::uint32_t>& done = cluster_.recorder().stages().done_writing;
    done.insert(slot_.id);
    if (slot_.id == 1 && cluster_.scenario().program->requests_per_hour != 0) {
      while (done.size() < cluster_.clients().size()) wait(yield, milliseconds(50));
      run_ending(yield, world_, cluster_, session_);
    }
    slot_.done = true;
  }

  World& world_;
  scenarios::ClientSlot& slot_;
  ProgramCluster& cluster_;
  Session session_;
  fiber::Event has_arrived_;
  std::optional<Call> call_;
};

}  // namespace

std::unique_ptr<Node> make_program_client(scenarios::ClientContext context) {
  return std::make_unique<ProgramClient>(context);
}

}  // namespace plumbline::programs
