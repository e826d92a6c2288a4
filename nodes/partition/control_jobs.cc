#include "nodes/partition/control_jobs.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::partition {
namespace {

using http2::GrpcCode;

constexpr Duration kControlPause = milliseconds(50);
// Partitions that a list describes before other work of the node may run.
constexpr std::size_t kListedAtOnce = 256;
constexpr std::array<GrpcCode, mkv::Ending::Kind_ARRAYSIZE> kCodeOfEnding{
    GrpcCode::kOk,       GrpcCode::kAborted,       GrpcCode::kInvalidArgument,
    GrpcCode::kNotFound, GrpcCode::kAlreadyExists, GrpcCode::kResourceExhausted};

}  // namespace

mkv::Job make_job(mkv::Job::Kind kind, std::uint64_t id, mkv::Pin pin) {
  mkv::Job job;
  job.set_pin(pin);
  job.set_kind(kind);
  job.mutable_shape()->set_id(id);
  return job;
}

Service::Answer no_member(std::uint32_t node) {
  return Service::invalid("node " + std::to_string(node) +
                          " is no member of the store; plumbctl members lists them");
}

Service::Answer needs_upgrade() {
  return {
      GrpcCode::kFailedPrecondition,
      because(why::kOldProtocol, "a member runs a release that cannot do this; upgrade all nodes")};
}

Service::Answer ControlJobs::run(Yield& yield, mkv::Job job, Instant deadline,
                                 const std::vector<std::uint32_t>& nodes, bool is_forced) {
  const auto members = context_.members();
  for (const std::uint32_t node : nodes) {
    if (!members.contains(NodeId(node))) return no_member(node);
    *job.add_replicas() = members.at(NodeId(node));
  }
  if (auto problem = placement::problem_of(job)) return Service::invalid(*problem);
  if (const auto stuck = find_leaderless(yield, job, deadline)) {
    return {GrpcCode::kFailedPrecondition,
            placement::name_of(*stuck) + because(why::kNoMajority,
                                                 " has no majority; start its nodes, or promote a "
                                                 "replica, or reset it if none is left")};
  }
  if (auto problem = is_forced ? std::nullopt : find_lost_quorum(yield, job))
    return {GrpcCode::kAborted, std::move(*problem)};
  // A member of an earlier release would not record the pin.
  if (!context_.has_protocol_2() && context_.registry().state().planner() == mkv::OFF)
    job.clear_pin();
  const bool is_about_store = job.kind() == mkv::Job::STEER && job.shape().id() == 0;
  mkv::Command command;
  command.set_kind(mkv::Command::BEGIN_JOB);
  *command.mutable_job() = std::move(job);
  const mkv::Reply begun = router_.send_to_registry(yield, std::move(command), soon(deadline));
  if (begun.fate() != mkv::Reply::DONE) return Service::failure_of(begun);
  mkv::Ending ending = begun.ending();
  if (ending.kind() == mkv::Ending::DONE) {
    const auto find = [&] { return context_.registry().find_ending(begun.ending().number()); };
    if (!context_.registry_changed.wait(yield, context_.world, deadline,
                                        [&] { return find() != nullptr; })) {
      return {GrpcCode::kDeadlineExceeded,
              because(why::kStillRunning,
                      "the change has begun and goes on; the list of partitions shows it")};
    }
    ending = *find();
  }
  if (ending.kind() != mkv::Ending::DONE) return {kCodeOfEnding.at(ending.kind()), ending.detail()};
  if (is_about_store) return mkv::Partitions();
  return ending.has_promoted() ? Answer(ending.promoted())
                               : describe(yield, range_of(ending.shape()));
}

// A new replica votes only when it has caught up, so only a move that drops replicas can cost the
// quorum. It drops them in any order.
std::optional<std::string> ControlJobs::find_lost_quorum(Yield& yield, const mkv::Job& job) {
  const placement::Registry& registry = context_.registry();
  const mkv::Placement* const found = job.shape().id() != 0
                                          ? registry.find_partition(job.shape().id())
                                          : registry.find(GroupId(job.shape().group()));
  if (job.kind() != mkv::Job::MOVE || found == nullptr ||
      job.replicas_size() >= found->replicas_size())
    return std::nullopt;
  const mkv::Placement before = *found;
  const std::set<std::uint32_t> silent = find_silent(yield);
  const auto is_silent = [&](const mkv::Replica& one) { return silent.contains(one.member()); };
  const auto count_silent = [&](const placement::Replicas& all) {
    return std::count_if(all.begin(), all.end(), is_silent);
  };
  const auto dead = count_silent(before.replicas());
  if (dead == 0 || job.replicas_size() - count_silent(job.replicas()) > dead) return std::nullopt;
  const auto first = std::find_if(before.replicas().begin(), before.replicas().end(), is_silent);
  return placement::name_of(before.shape()) + " would have no quorum, because node " +
         std::to_string(first->node()) +
         because(why::kNoMajority,
                 " does not answer; start or drain that node first, or add --force");
}

// A job cannot end without the majority of its group, and would be in the way of a promotion.
std::optional<mkv::Shape> ControlJobs::find_leaderless(Yield& yield, const mkv::Job& job,
                                                       Instant deadline) {
  if (job.kind() == mkv::Job::PROMOTE || job.kind() == mkv::Job::RESET ||
      job.kind() == mkv::Job::STEER)
    return std::nullopt;
  const placement::Registry& registry = context_.registry();
  std::vector<const mkv::Placement*> groups;
  if (job.kind() == mkv::Job::ADD || (job.kind() == mkv::Job::REMOVE && job.shape().id() == 0)) {
    groups = registry.overlapping(range_of(job.shape()));
  } else if (const mkv::Placement* const named =
                 registry.find_named(job.shape().id(), GroupId(job.shape().group()))) {
    groups = {named};
    if (job.kind() == mkv::Job::MERGE) groups.push_back(registry.find(named->shape().end()));
  }
  std::vector<mkv::Shape> shapes;
  shapes.reserve(groups.size());
  for (const mkv::Placement* one : groups) shapes.push_back(one->shape());
  for (const mkv::Shape& shape : shapes) {
    // Another job may merge the group away meanwhile.
    const Instant limit = soon(deadline);
    while (context_.registry().find(GroupId(shape.group())) != nullptr &&
           !has_leader(yield, shape)) {
      if (!context_.pause(yield, kControlPause, limit)) return shape;
    }
  }
  return std::nullopt;
}

Service::Answer ControlJobs::describe(Yield& yield, placement::Range range) const {
  std::vector<mkv::Shape> shapes;
  for (const mkv::Placement* one : context_.registry().overlapping(range))
    shapes.push_back(one->shape());
  mkv::Partitions found;
  for (const mkv::Shape& shape : shapes) {
    mkv::Partition one = directory_.describe(shape);
    if (shape.id() == 0) {
      if (!one.missing().empty()) *found.add_vacant() = std::move(one);
      continue;
    }
    *found.add_partitions() = std::move(one);
    if (found.partitions().size() % marks::limit("partition.short_listing", kListedAtOnce, 1) == 0)
      context_.pause(yield, milliseconds(1));
  }
  return found;
}

bool ControlJobs::catch_up(Yield& yield, Instant deadline) const {
  const Instant limit = soon(deadline);
  while (!context_.catch_up(yield, kRegistryGroup, limit)) {
    if (!context_.pause(yield, kControlPause, limit)) return false;
  }
  return true;
}

std::optional<Service::Answer> ControlJobs::address(Yield& yield, mkv::Call& call, std::uint64_t id,
                                                    Instant deadline, std::uint32_t group) const {
  if (!catch_up(yield, deadline)) return Service::failure_of(make_reply(mkv::Reply::ELSEWHERE));
  const mkv::Placement* const found = context_.registry().find_named(id, GroupId(group));
  if (found == nullptr && group != 0)
    return Answer(GrpcCode::kNotFound, "there is no vacant group " + std::to_string(group));
  if (found == nullptr)
    return Answer(GrpcCode::kNotFound, "there is no partition " + std::to_string(id));
  call.set_group(found->shape().group());
  *call.mutable_command()->mutable_step()->mutable_shape() = found->shape();
  return std::nullopt;
}

bool ControlJobs::has_leader(Yield& yield, const mkv::Shape& shape) {
  return router_.send_all(yield, {ping_of(GroupId(shape.group()))}).front().fate() ==
         mkv::Reply::DONE;
}

std::set<std::uint32_t> ControlJobs::find_silent(Yield& yield) {
  std::vector<mkv::Call> pings;
  for (const auto& [node, member] : context_.members()) pings.push_back(ping_of(member));
  const std::vector<mkv::Reply> replies = router_.send_all(yield, pings);
  std::set<std::uint32_t> silent;
  for (std::size_t i = 0; i < pings.size(); ++i) {
    if (replies[i].fate() != mkv::Reply::DONE)
      silent.insert(pings[i].command().step().add().member());
  }
  return silent;
}

// A dead node soon has the fewest replicas, and would otherwise be the first choice.
placement::Load ControlJobs::load_without(std::set<std::uint32_t> silent) const {
  placement::Load load = context_.load();
  load.silent = std::move(silent);
  return load;
}

Instant ControlJobs::soon(Instant deadline) const {
  return std::min(deadline, context_.after(kDataTimeMax));
}

}  // namespace plumbline::partition
