#include "nodes/partition/healer.h"
#include "nodes/base/marks.h"

#include <cstddef>
#include <optional>
#include <utility>

namespace plumbline::partition {
namespace {

const trace::Probe kRebuilds{"partition.rebuild_begun", trace::Probe::Need::kOptional};

// The registry takes 64 jobs, so operators can still change other partitions.
constexpr std::size_t kRebuildsMax = 32;
constexpr Duration kHealerPause = milliseconds(100);
constexpr Duration kMissingReportEvery = seconds(5);

}  // namespace

void Healer::run(Yield& yield) {
  for (LogIndex seen;; context_.pause(yield, kHealerPause)) {
    if (std::exchange(seen, context_.node.applied()) != context_.node.applied()) find_damaged();
    if (context_.parts->leads(kRegistryGroup)) {
      report();
      report_few_copies();
      begin_rebuilds();
    }
    if (!context_.has_protocol_2()) continue;
    for (const GroupId group : damaged_) survivors_.continue_without_loss(yield, group);
  }
}

void Healer::find_damaged() {
  const placement::Registry& registry = context_.registry();
  // A removal that is not committed may be undone, and its member would then still have replicas.
  const placement::Members members = context_.committed_members();
  damaged_.clear();
  for (const auto& [start, one] : registry.placements()) {
    if (members.count_lost(one.replicas()) > 0) damaged_.emplace(one.shape().group());
  }
  for (const mkv::Job& job : registry.state().jobs()) {
    if (members.is_lost(job.step().add())) damaged_.emplace(job.step().shape().group());
  }
  if (!damaged_.empty()) load_ = context_.load();
}

void Healer::report() {
  const std::set<NodeId> returning = context_.node.returning_nodes();
  if (damaged_.empty() && returning.empty()) {
    // Between its request and its replacement, a node is neither returning nor lost.
    if (reported_.empty() || !context_.lacking_copies().empty()) return;
    reported_.clear();
    context_.inform("finds that all partitions have their replicas again");
    return;
  }
  if (!reported_.empty() && context_.world.clock.now() < next_report_) return;
  next_report_ = context_.after(kMissingReportEvery);
  const placement::Members members = context_.committed_members();
  std::vector<const mkv::Placement*> all;
  std::vector<const mkv::Placement*> without_copy;
  const auto is_missing = [&](const mkv::Replica& one) {
    return members.is_lost(one) || returning.contains(NodeId(one.node()));
  };
  for (const auto& [start, one] : context_.registry().placements()) {
    const auto count = std::count_if(one.replicas().begin(), one.replicas().end(), is_missing);
    if (count > 0 || damaged_.contains(GroupId(one.shape().group()))) all.push_back(&one);
    if (count == one.replicas_size()) without_copy.push_back(&one);
  }
  if (all.empty()) return;
  std::string text = "finds replicas missing in " + placement::names_of(all);
  if (!without_copy.empty()) text += "; no copy is left of " + placement::names_of(without_copy);
  if (std::exchange(reported_, text) != text) context_.warn(text + "; see `plumbctl status`");
}

// The planner adds copies within seconds, so a list that stays the same shows an obstacle.
void Healer::report_few_copies() {
  if (context_.world.clock.now() < next_count_) return;
  next_count_ = context_.after(kMissingReportEvery * 2);
  const auto lacking = context_.lacking_copies();
  const std::string names = damaged_.empty() ? placement::names_of(lacking) : "";
  if (std::exchange(counted_, names) != names || std::exchange(warned_of_, names) == names ||
      names.empty())
    return;
  context_.warn("finds too few copies of " + names + "; see `plumbctl status`");
}

// The groups take turns, so that those without a leader do not hold up the others.
void Healer::begin_rebuilds() {
  const auto jobs = static_cast<std::size_t>(context_.registry().state().jobs_size());
  const placement::Members members = context_.committed_members();
  for (std::size_t left = damaged_.size();
       left > 0 &&
       jobs + beginning_.size() < marks::limit("partition.one_rebuild", kRebuildsMax, 1);
       --left) {
    const auto next = damaged_.upper_bound(last_begun_);
    const GroupId group = last_begun_ = next == damaged_.end() ? *damaged_.begin() : *next;
    if (!plan(group, members) || !beginning_.insert(group).second) continue;
    context_.world.tasks.spawn("rebuild", [this, group](Yield& yield) {
      rebuild(yield, group);
      beginning_.erase(group);
    });
  }
}

std::optional<mkv::Job> Healer::plan(GroupId group, const placement::Members& members) const {
  const mkv::Placement* const one = context_.registry().find(group);
  if (one == nullptr || placement::is_unlogged(one->shape()) ||
      context_.registry().find_job(one->shape().start()) != nullptr)
    return std::nullopt;
  if (one->shape().id() == 0 && !context_.has_protocol_2()) return std::nullopt;
  return placement::plan_rebuild(*one, members, load_);
}

// A move that cannot end would be in the way of the operator, so both sides are asked first.
void Healer::rebuild(Yield& yield, GroupId group) {
  std::optional<mkv::Job> job = plan(group, context_.committed_members());
  if (!job) return;
  for (const mkv::Reply& reply :
       router_.send_all(yield, {ping_of(group), ping_of(*job->replicas().rbegin())})) {
    if (reply.fate() != mkv::Reply::DONE) return;
  }
  // The registry may have changed during the pings.
  job = plan(group, context_.committed_members());
  if (!job) return;
  ++load_.replicas[job->replicas().rbegin()->node()];
  context_.world.trace.reached(kRebuilds);
  mkv::Call call;
  call.set_group(kRegistryGroup.value);
  call.mutable_command()->set_kind(mkv::Command::BEGIN_JOB);
  *call.mutable_command()->mutable_job() = std::move(*job);
  // At another leader, the plan could arrive after later changes of the group.
  router_.try_here(yield, call, context_.after(context_.options.patience));
}

}  // namespace plumbline::partition
