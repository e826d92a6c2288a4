#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/departures.h"
#include "nodes/partition/service.h"
#include "nodes/partition/survivors.h"

namespace plumbline::partition {
namespace {

using http2::GrpcCode;

constexpr Duration kControlTimeMax = seconds(3600);
constexpr Duration kControlPause = milliseconds(50);
// Partitions that a list describes before other work of the node may run.
constexpr std::size_t kListedAtOnce = 256;
constexpr std::array<GrpcCode, mkv::Ending::Kind_ARRAYSIZE> kCodeOfEnding{
    GrpcCode::kOk,       GrpcCode::kAborted,       GrpcCode::kInvalidArgument,
    GrpcCode::kNotFound, GrpcCode::kAlreadyExists, GrpcCode::kResourceExhausted};

mkv::Job make_job(mkv::Job::Kind kind, std::uint64_t id, mkv::Pin pin = mkv::FREE) {
  mkv::Job job;
  job.set_pin(pin);
  job.set_kind(kind);
  job.mutable_shape()->set_id(id);
  return job;
}

class ControlService final : public Service {
 public:
  ControlService(Context& context, Directory& directory, Router& router, http2::Server& server)
      : Service(context, directory, router, server,
                {"mkv.ControlPlane", context.options.control_rate, kControlTimeMax, true}) {
    add("AddPartition", &ControlService::add_partition);
    add("RmPart", &ControlService::remove);
    add("ListPart", &ControlService::list);
    add("Split", &ControlService::split);
    add("Merge", &ControlService::merge);
    add("Move", &ControlService::move);
    add("Promote", &ControlService::promote);
    add("Snapshot", &ControlService::snapshot);
    add("Drain", &ControlService::drain);
    add("Reset", &ControlService::reset);
    add("Plan", &ControlService::plan);
    add("Steer", &ControlService::steer);
  }

 private:
  Answer add_partition(Yield& yield, mkv::AddPartitionRequest& request, Instant deadline) {
    if (!mkv::Policy_IsValid(request.policy()))
      return invalid("unknown policy " + std::to_string(request.policy()));
    mkv::Job job =
        make_job(mkv::Job::ADD, request.id(), request.nodes().empty() ? mkv::CUT : mkv::PLACED);
    mkv::Shape& shape = *job.mutable_shape();
    placement::set_range(shape, range_of(request));
    shape.set_policy(request.policy());
    *shape.mutable_stages() = request.stages();
    if (const auto stages = pipeline::make_stages(shape, context_.options.stage_kinds); !stages)
      return invalid(stages.error().detail);
    if (request.nodes().empty()) context_.choose_replicas(job, load_without(find_silent(yield)));
    return run(yield, std::move(job), deadline, {request.nodes().begin(), request.nodes().end()});
  }

  // An empty request must not remove everything.
  Answer remove(Yield& yield, mkv::RmPartRequest& request, Instant deadline) {
    const bool has_range = request.has_start() || !request.end().empty();
    if (has_range == (request.id() != 0))
      return invalid("name either the id of a partition or a range");
    mkv::Job job = make_job(mkv::Job::REMOVE, request.id());
    placement::set_range(*job.mutable_shape(), range_of(request));
    job.set_purge(request.purge());
    return run(yield, std::move(job), deadline);
  }

  Answer list(Yield& yield, mkv::ListPartRequest& /*request*/, Instant deadline) {
    return catch_up(yield, deadline) ? describe(yield, {})
                                     : failure_of(make_reply(mkv::Reply::ELSEWHERE));
  }

  Answer split(Yield& yield, mkv::SplitRequest& request, Instant deadline) {
    // The new partitions begin with the listed replicas, and would have no majority.
    const mkv::Placement* const parent = context_.registry().find_partition(request.id());
    if (parent != nullptr &&
        2 * context_.committed_members().count_lost(parent->replicas()) > parent->replicas_size()) {
      return {GrpcCode::kFailedPrecondition,
              placement::name_of(parent->shape()) +
                  " is missing most of its replicas; wait until they are rebuilt, or move it to "
                  "the nodes that are left"};
    }
    mkv::Job job = make_job(mkv::Job::SPLIT, request.id(), mkv::CUT);
    *job.mutable_keys() = request.keys();
    return run(yield, std::move(job), deadline);
  }

  Answer merge(Yield& yield, mkv::MergeRequest& request, Instant deadline) {
    return run(yield, make_job(mkv::Job::MERGE, request.id()), deadline);
  }

  Answer move(Yield& yield, mkv::MoveRequest& request, Instant deadline) {
    return run(yield, make_job(mkv::Job::MOVE, request.id(), mkv::PLACED), deadline,
               {request.nodes().begin(), request.nodes().end()});
  }

  // The node is asked first, because a promotion that has begun cannot be given up.
  Answer promote(Yield& yield, mkv::PromoteRequest& request, Instant deadline) {
    if (!context_.members().contains(NodeId(request.node()))) return no_member(request.node());
    mkv::Call call;
    call.set_node(request.node());
    if (auto missing = address(yield, call, request.id(), deadline, request.group()))
      return *missing;
    const mkv::Shape shape = call.command().step().shape();
    if (has_leader(yield, shape))
      return invalid(placement::name_of(shape) + " has a leader; move it instead");
    // If the other replicas are known to be lost, the group goes on. Otherwise they may return, and
    // a new group takes over, which they cannot disturb.
    if (context_.has_protocol_2()) {
      call.set_kind(mkv::Call::CONTINUE);
      const mkv::Reply continued = router_.send(yield, call, soon(deadline));
      if (continued.fate() != mkv::Reply::DONE) return failure_of(continued);
      if (continued.has_position()) return continued.position();
    }
    if (shape.id() == 0 || context_.registry().find_job(shape.start()) != nullptr)
      return needs_other_nodes(shape);
    call.set_kind(mkv::Call::MAY_PROMOTE);
    const mkv::Reply reply = router_.send(yield, call, soon(deadline));
    if (reply.fate() != mkv::Reply::DONE)
      return failure_of(reply.fate() == mkv::Reply::INVALID ? reply
                                                            : make_reply(mkv::Reply::ELSEWHERE));
    mkv::Job job = make_job(mkv::Job::PROMOTE, request.id());
    job.mutable_shape()->set_version(shape.version());
    return run(yield, std::move(job), deadline, {request.node()});
  }

  static Answer needs_other_nodes(const mkv::Shape& shape) {
    return {GrpcCode::kFailedPrecondition,
            placement::name_of(shape) +
                (shape.id() == 0 ? "" : ", which has an unfinished change,") +
                " needs its other nodes; start them, with empty directories if their data is lost, "
                "and try again"};
  }

  static Answer needs_upgrade() {
    return {GrpcCode::kFailedPrecondition,
            "a member runs a release that cannot do this; upgrade all nodes"};
  }

  bool has_leader(Yield& yield, const mkv::Shape& shape) {
    return router_.send_all(yield, {ping_of(GroupId(shape.group()))}).front().fate() ==
           mkv::Reply::DONE;
  }

  Answer reset(Yield& yield, mkv::ResetRequest& request, Instant deadline) {
    mkv::Call call;
    if (auto missing = address(yield, call, request.id(), deadline, request.group()))
      return *missing;
    if (!context_.has_protocol_2()) return needs_upgrade();
    const mkv::Shape& shape = call.command().step().shape();
    const std::string name = placement::name_of(shape);
    const std::vector<mkv::Call> calls = survey_of(context_, GroupId(shape.group()));
    const std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
    std::string silent;
    for (std::size_t i = 0; i < calls.size(); ++i) {
      const std::string node = std::to_string(calls[i].node());
      if (replies[i].standing().has_range()) return has_replica(shape, node);
      if (replies[i].fate() != mkv::Reply::DONE)
        silent += "; node " + node + " does not answer, and may still have them";
    }
    // A replica that returns could have applied half of the unfinished step.
    if (!silent.empty() && context_.registry().find_job(shape.start()) != nullptr)
      return needs_other_nodes(shape);
    if (!request.accept_loss())
      return invalid("a reset loses all values of " + name +
                     ", also an old copy that a node has set aside" + silent +
                     "; to accept that, add --accept-loss");
    mkv::Job job = placement::job_about(mkv::Job::RESET, shape);
    choose_running(yield, job, placement::is_unlogged(shape) ? 1 : context_.options.replicas);
    return run(yield, std::move(job), deadline);
  }

  static Answer has_replica(const mkv::Shape& shape, const std::string& node) {
    return invalid("node " + node + " has a replica of " + placement::name_of(shape) +
                   "; if that has no leader, run `plumbctl partition promote " +
                   placement::argument_for(shape.id(), shape.group()) + " --node " + node + "`");
  }

  // Members that cannot take a replica now.
  std::set<std::uint32_t> find_silent(Yield& yield) {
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
  placement::Load load_without(std::set<std::uint32_t> silent) const {
    placement::Load load = context_.load();
    load.silent = std::move(silent);
    return load;
  }

  void choose_running(Yield& yield, mkv::Job& job, std::size_t wanted) {
    const std::set<std::uint32_t> silent = find_silent(yield);
    for (const auto& [node, member] : context_.members()) {
      if (static_cast<std::size_t>(job.replicas_size()) == wanted) return;
      if (!silent.contains(member.member())) *job.add_replicas() = member;
    }
  }

  // The node may be no member any more: then its missing replicas leave the lists.
  Answer drain(Yield& yield, mkv::DrainRequest& request, Instant deadline) {
    if (!catch_up(yield, deadline)) return failure_of(make_reply(mkv::Reply::ELSEWHERE));
    if (!context_.members().contains(NodeId(request.node())) && groups_of(request.node()).empty())
      return no_member(request.node());
    const std::set<std::uint32_t> silent = find_silent(yield);
    for (auto groups = groups_of(request.node()); !groups.empty();
         groups = groups_of(request.node())) {
      if (auto problem = problem_of_unlogged(groups)) return invalid(*problem);
      const mkv::Placement& next = *groups.front();
      if (next.shape().id() == 0 && !context_.has_protocol_2()) return needs_upgrade();
      const placement::Members members = context_.committed_members();
      mkv::Job job = placement::plan_drain(next, request.node(), members, load_without(silent));
      if (members.count_lost(job.replicas()) == job.replicas_size())
        return invalid("no other node can take " + placement::name_of(next.shape()) +
                       "; add one with `plumbctl members add`, and wait until it votes");
      if (auto failure = keep_planner_away(yield, request.node(), deadline)) return *failure;
      if (Answer moved = run(yield, std::move(job), deadline); !moved.status.ok()) return moved;
    }
    if (auto failure = keep_planner_away(yield, request.node(), deadline)) return *failure;
    return describe(yield, {});
  }

  std::optional<Answer> keep_planner_away(Yield& yield, std::uint32_t node, Instant deadline) {
    const auto members = context_.members();
    if (context_.registry().state().planner() == mkv::OFF || !context_.has_protocol_2() ||
        !members.contains(NodeId(node)) ||
        context_.registry().is_draining(members.at(NodeId(node)).member()))
      return std::nullopt;
    mkv::Job job = make_job(mkv::Job::STEER, 0);
    job.set_action(mkv::SteerRequest::DRAIN);
    Answer marked = run(yield, std::move(job), deadline, {node});
    return marked.status.ok() ? std::nullopt : std::optional(std::move(marked));
  }

  std::optional<Answer> refuse_without_planner(Yield& yield, Instant deadline) const {
    if (!catch_up(yield, deadline)) return failure_of(make_reply(mkv::Reply::ELSEWHERE));
    if (context_.has_protocol_2()) return std::nullopt;
    return Answer(GrpcCode::kFailedPrecondition,
                  "the planner begins when all members have run 0.3.0; start or upgrade them");
  }

  Answer plan(Yield& yield, mkv::PlanRequest& /*request*/, Instant deadline) {
    if (auto refusal = refuse_without_planner(yield, deadline)) return *refusal;
    mkv::Call call;
    call.set_kind(mkv::Call::PLAN);
    call.set_group(kRegistryGroup.value);
    const mkv::Reply reply = router_.send(yield, call, soon(deadline));
    return reply.fate() == mkv::Reply::DONE ? Answer(reply.plan()) : failure_of(reply);
  }

  Answer steer(Yield& yield, mkv::SteerRequest& request, Instant deadline) {
    using Steer = mkv::SteerRequest;
    const Steer::Action action = request.action();
    const bool has_id = action == Steer::PIN || action == Steer::UNPIN;
    const bool has_node = action == Steer::DRAIN || action == Steer::CANCEL_DRAIN;
    if (action == Steer::NOTHING || !Steer::Action_IsValid(action))
      return invalid("unknown action " + std::to_string(action));
    if (has_id != (request.id() != 0) || has_node != (request.node() != 0))
      return invalid("give an id only to pin or unpin, and a node only for a drain; both need it");
    if (auto refusal = refuse_without_planner(yield, deadline)) return *refusal;
    if (action == Steer::DRAIN && context_.members().contains(NodeId(request.node()))) {
      if (auto problem = problem_of_drain(context_, NodeId(request.node())))
        return invalid(*problem);
    }
    mkv::Job job =
        make_job(mkv::Job::STEER, request.id(), action == Steer::PIN ? mkv::PLACED : mkv::FREE);
    job.set_action(action);
    return run(yield, std::move(job), deadline,
               std::vector<std::uint32_t>(has_node ? 1 : 0, request.node()));
  }

  std::vector<const mkv::Placement*> groups_of(std::uint32_t node) const {
    std::vector<const mkv::Placement*> groups;
    for (const auto& [start, one] : context_.registry().placements()) {
      for (const mkv::Replica& replica : one.replicas()) {
        if (replica.node() == node) groups.push_back(&one);
      }
    }
    return groups;
  }

  // The registry may have no majority either, so this node's copy of it must do.
  Answer snapshot_replica(Yield& yield, const mkv::SnapshotRequest& request, Instant deadline) {
    const mkv::Placement* const found = context_.registry().find_partition(request.id());
    if (found == nullptr)
      return {GrpcCode::kNotFound, "there is no partition " + std::to_string(request.id())};
    if (request.node() != context_.world.self.value && !context_.has_protocol_2())
      return needs_upgrade();
    mkv::Call call;
    call.set_kind(mkv::Call::EXPORT_OWN);
    call.set_node(request.node());
    call.set_group(found->shape().group());
    call.set_path(request.path());
    const mkv::Reply reply = router_.send(yield, call, soon(deadline));
    return reply.fate() == mkv::Reply::DONE ? Answer(reply.position()) : failure_of(reply);
  }

  Answer snapshot(Yield& yield, mkv::SnapshotRequest& request, Instant deadline) {
    if (request.node() != 0) return snapshot_replica(yield, request, deadline);
    mkv::Call call;
    call.set_kind(mkv::Call::EXPORT);
    call.set_path(request.path());
    if (auto missing = address(yield, call, request.id(), deadline)) return *missing;
    mkv::Reply reply = router_.try_here(yield, call, soon(deadline));
    if (reply.fate() == mkv::Reply::ELSEWHERE) reply = router_.send(yield, call, soon(deadline));
    return reply.fate() == mkv::Reply::DONE ? Answer(reply.position()) : failure_of(reply);
  }

  Instant soon(Instant deadline) const { return std::min(deadline, context_.after(kDataTimeMax)); }

  bool catch_up(Yield& yield, Instant deadline) const {
    const Instant limit = soon(deadline);
    while (!context_.catch_up(yield, kRegistryGroup, limit)) {
      if (!context_.pause(yield, kControlPause, limit)) return false;
    }
    return true;
  }

  // Fills in the partition's group and shape, or returns an error.
  std::optional<Answer> address(Yield& yield, mkv::Call& call, std::uint64_t id, Instant deadline,
                                std::uint32_t group = 0) const {
    if (!catch_up(yield, deadline)) return failure_of(make_reply(mkv::Reply::ELSEWHERE));
    const mkv::Placement* const found = context_.registry().find_named(id, GroupId(group));
    if (found == nullptr && group != 0)
      return Answer(GrpcCode::kNotFound, "there is no vacant group " + std::to_string(group));
    if (found == nullptr)
      return Answer(GrpcCode::kNotFound, "there is no partition " + std::to_string(id));
    call.set_group(found->shape().group());
    *call.mutable_command()->mutable_step()->mutable_shape() = found->shape();
    return std::nullopt;
  }

  // A job cannot end without the majority of its group, and would be in the way of a promotion.
  std::optional<mkv::Shape> find_leaderless(Yield& yield, const mkv::Job& job, Instant deadline) {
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

  static Answer no_member(std::uint32_t node) {
    return invalid("node " + std::to_string(node) +
                   " is no member of the store; plumbctl members lists them");
  }

  Answer run(Yield& yield, mkv::Job job, Instant deadline,
             const std::vector<std::uint32_t>& nodes = {}) {
    const auto members = context_.members();
    for (const std::uint32_t node : nodes) {
      if (!members.contains(NodeId(node))) return no_member(node);
      *job.add_replicas() = members.at(NodeId(node));
    }
    if (auto problem = placement::problem_of(job)) return invalid(*problem);
    if (const auto stuck = find_leaderless(yield, job, deadline)) {
      return {GrpcCode::kFailedPrecondition, placement::name_of(*stuck) +
                                                 " has no majority; start its nodes, or promote a "
                                                 "replica, or reset it if none is left"};
    }
    // A member of an earlier release would not record the pin.
    if (!context_.has_protocol_2() && context_.registry().state().planner() == mkv::OFF)
      job.clear_pin();
    const bool is_about_store = job.kind() == mkv::Job::STEER && job.shape().id() == 0;
    mkv::Command command;
    command.set_kind(mkv::Command::BEGIN_JOB);
    *command.mutable_job() = std::move(job);
    const mkv::Reply begun = router_.send_to_registry(yield, std::move(command), soon(deadline));
    if (begun.fate() != mkv::Reply::DONE) return failure_of(begun);
    mkv::Ending ending = begun.ending();
    if (ending.kind() == mkv::Ending::DONE) {
      const auto find = [&] { return context_.registry().find_ending(begun.ending().number()); };
      if (!context_.registry_changed.wait(yield, context_.world, deadline,
                                          [&] { return find() != nullptr; })) {
        return {GrpcCode::kDeadlineExceeded,
                "the change has begun and goes on; the list of partitions shows it"};
      }
      ending = *find();
    }
    if (ending.kind() != mkv::Ending::DONE)
      return {kCodeOfEnding.at(ending.kind()), ending.detail()};
    if (is_about_store) return mkv::Partitions();
    return ending.has_promoted() ? Answer(ending.promoted())
                                 : describe(yield, range_of(ending.shape()));
  }

  Answer describe(Yield& yield, placement::Range range) const {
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
      if (found.partitions().size() % kListedAtOnce == 0) context_.pause(yield, milliseconds(1));
    }
    return found;
  }
};

}  // namespace

std::unique_ptr<Service> make_control_service(Context& context, Directory& directory,
                                              Router& router, http2::Server& server) {
  return std::make_unique<ControlService>(context, directory, router, server);
}

}  // namespace plumbline::partition
