#include <optional>
#include <string>
#include <vector>

#include "scenarios/stores/partition/audit.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kCaughtUp{"partition.binlog_followed", trace::Probe::Need::kOptional};

constexpr Duration kSteerAgainAfter = milliseconds(200);

class Steerer final : public ChoosingLoop {
 public:
  explicit Steerer(ClientContext context)
      : ChoosingLoop(context),
        store_(context.world, client_options(context, token_of(context.scenario))) {}

 private:
  using Steer = mkv::SteerRequest;

  // A pause is short, so that the planner meets most faults.
  void operate(Yield& yield, std::uint64_t n) override {
    if (is_paused_) return resume(yield);
    const std::vector<mkv::Partition> all = store_.list(yield, deadline());
    if (all.empty()) return;
    const std::uint32_t node = pick(context_.servers).node.value;
    switch (below(10)) {
      case 0:
        is_paused_ = true;
        steer(yield, Steer::PAUSE);
        break;
      case 1: steer(yield, one_in(2) ? Steer::PIN : Steer::UNPIN, all[n % all.size()].id()); break;
      case 2: steer(yield, Steer::DRAIN, 0, node); break;
      case 3:
      case 4:
      case 5: steer(yield, Steer::CANCEL_DRAIN, 0, node); break;
      case 6: store_.control(yield, "Plan", {}, deadline()); break;
      case 7:
        if (steer(yield, one_in(2) ? Steer::NOTHING : Steer::PIN, 0, node) &&
            audit_of(context_) != nullptr)
          audit_of(context_)->fail("wrong changes are refused", "a malformed Steer has succeeded");
        break;
      default: steer(yield, Steer::UNPIN_ALL);
    }
  }

  // The planner never begins if a member is lost before it has run, so the attempts are few.
  void end(Yield& yield) override {
    is_paused_ = true;
    for (int attempt = 0; is_paused_ && attempt < 5; ++attempt) {
      resume(yield);
      sleep(yield, kSteerAgainAfter);
    }
  }

  void resume(Yield& yield) { is_paused_ = !steer(yield, Steer::RESUME); }

  bool steer(Yield& yield, Steer::Action action, std::uint64_t id = 0, std::uint32_t node = 0) {
    Steer request;
    request.set_action(action);
    request.set_id(id);
    request.set_node(node);
    return store_.control(yield, "Steer", request.SerializeAsString(), deadline()).status.ok();
  }

  partition::Client store_;
  bool is_paused_ = true;
};

// Like plumbctl binlog, which is often killed, and resumed from its output.
class RangeFollower final : public ChoosingLoop {
 public:
  explicit RangeFollower(ClientContext context)
      : ChoosingLoop(context), store_(context.world, client_options(context)) {}

 private:
  void operate(Yield& yield, std::uint64_t) override {
    if (audit_of(context_) == nullptr) return;
    if (!follower_ || one_in(12)) return begin(yield);
    if (one_in(3)) output_ = {partition::to_line(follower_->cursor())};
    if (one_in(3)) resume();
    advance(yield, /*may_fail=*/one_in(4));
  }

  // A follower that never catches up fails the run's liveness.
  void end(Yield& yield) override {
    if (audit_of(context_) == nullptr) return;
    while (follower_ && advance(yield, /*may_fail=*/false)) {
    }
    begin(yield);
    while (follower_ && advance(yield, /*may_fail=*/false)) {
    }
  }

  void begin(Yield& yield) {
    const auto keys = static_cast<std::size_t>(context_.scenario.workloads.front().keys.low);
    const auto draw_key = [&] {
      return one_in(3) ? Bytes() : boundary(context_.scenario, below(2 * keys));
    };
    follower_.reset();
    reader_ = {draw_key(), draw_key()};
    if (reader_.end <= reader_.start) reader_.end.clear();
    const auto cursor = partition::find_oldest_cursor(
        reads(yield), store_.list_ranges(yield, deadline()), {reader_.start, reader_.end});
    if (!cursor) return;
    audit_of(context_)->binlogs().begin(reader_);
    output_ = {partition::to_line(*cursor)};
    resume();
  }

  void resume() {
    for (const std::string& line : output_) {
      if (const Status taken = partition::resume_after(follower_, line); !taken)
        audit_of(context_)->fail("the binlog has no gap", "a reader cannot resume after " + line +
                                                              ": " + taken.error().detail);
    }
  }

  // Returns whether the follower may lag.
  bool advance(Yield& yield, bool may_fail) {
    const reference::BinlogJudge& judge = audit_of(context_)->binlogs();
    const auto take = [&](std::uint64_t id, const mkv::Change& change) -> Status {
      if (may_fail && one_in(4)) return Errc::kIo;
      judge.receive(reader_, change);
      output_.push_back(partition::to_line(id, change));
      return {};
    };
    const reference::BinlogJudge::Counts before = judge.counts();
    const Result<bool> lags = follower_->advance(reads(yield), take);
    if (!lags && lags.error().code != Errc::kIo) {
      judge.check_gap(lags.error().detail);
      follower_.reset();
    }
    if (!lags || *lags) return true;
    judge.check_complete(reader_, before);
    context_.world.trace.reached(kCaughtUp);
    return false;
  }

  partition::ReadBinlog reads(Yield& yield) {
    return [this, &yield](const mkv::BinlogRequest& request) {
      return store_.binlog(yield, request, deadline());
    };
  }

  partition::Client store_;
  std::optional<partition::BinlogFollower> follower_;
  reference::BinlogJudge::Reader reader_;
  std::vector<std::string> output_;  // from the last cursor on
};

}  // namespace

std::unique_ptr<Node> make_partition_steerer(ClientContext context) {
  return std::make_unique<Steerer>(context);
}

std::unique_ptr<Node> make_partition_follower(ClientContext context) {
  return std::make_unique<RangeFollower>(context);
}

}  // namespace plumbline::scenarios
