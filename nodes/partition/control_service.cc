#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/service.h"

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

mkv::Job make_job(mkv::Job::Kind kind, std::uint64_t id) {
  mkv::Job job;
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
  }

 private:
  Answer add_partition(Yield& yield, mkv::AddPartitionRequest& request, Instant deadline) {
    if (!mkv::Policy_IsValid(request.policy()))
      return invalid("unknown policy " + std::to_string(request.policy()));
    mkv::Job job = make_job(mkv::Job::ADD, request.id());
    mkv::Shape& shape = *job.mutable_shape();
    placement::set_range(shape, range_of(request));
    shape.set_policy(request.policy());
    *shape.mutable_stages() = request.stages();
    if (const auto stages = pipeline::make_stages(shape, context_.options.stage_kinds); !stages)
      return invalid(stages.error().detail);
    if (request.nodes().empty()) context_.choose_replicas(job);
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
    mkv::Job job = make_job(mkv::Job::SPLIT, request.id());
    *job.mutable_keys() = request.keys();
    return run(yield, std::move(job), deadline);
  }

  Answer merge(Yield& yield, mkv::MergeRequest& request, Instant deadline) {
    return run(yield, make_job(mkv::Job::MERGE, request.id()), deadline);
  }

  Answer move(Yield& yield, mkv::MoveRequest& request, Instant deadline) {
    return run(yield, make_job(mkv::Job::MOVE, request.id()), deadline,
               {request.nodes().begin(), request.nodes().end()});
  }

  // The node is asked first, because a promotion that has begun cannot be given up.
  Answer promote(Yield& yield, mkv::PromoteRequest& request, Instant deadline) {
    if (!context_.members().contains(NodeId(request.node()))) return no_member(request.node());
    mkv::Call call;
    call.set_kind(mkv::Call::MAY_PROMOTE);
    call.set_node(request.node());
    if (auto missing = address(yield, call, request.id(), deadline)) return *missing;
    const mkv::Reply reply = router_.send(yield, call, soon(deadline));
    if (reply.fate() != mkv::Reply::DONE)
      return failure_of(reply.fate() == mkv::Reply::INVALID ? reply
                                                            : make_reply(mkv::Reply::ELSEWHERE));
    mkv::Job job = make_job(mkv::Job::PROMOTE, request.id());
    job.mutable_shape()->set_version(call.command().step().shape().version());
    return run(yield, std::move(job), deadline, {request.node()});
  }

  Answer snapshot(Yield& yield, mkv::SnapshotRequest& request, Instant deadline) {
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
  std::optional<Answer> address(Yield& yield, mkv::Call& call, std::uint64_t id,
                                Instant deadline) const {
    if (!catch_up(yield, deadline)) return failure_of(make_reply(mkv::Reply::ELSEWHERE));
    const mkv::Placement* const found = context_.registry().find_partition(id);
    if (found == nullptr)
      return Answer(GrpcCode::kNotFound, "there is no partition " + std::to_string(id));
    call.set_group(found->shape().group());
    *call.mutable_command()->mutable_step()->mutable_shape() = found->shape();
    return std::nullopt;
  }

  // A job cannot end without the majority of its group, and would be in the way of a promotion.
  bool needs_promotion(Yield& yield, const mkv::Job& job, Instant deadline) {
    const placement::Registry& registry = context_.registry();
    std::vector<const mkv::Placement*> groups;
    if (job.kind() == mkv::Job::REMOVE && job.shape().id() == 0)
      groups = registry.overlapping(range_of(job.shape()));
    if (const mkv::Placement* const named = registry.find_partition(job.shape().id())) {
      groups = {named};
      if (job.kind() == mkv::Job::MERGE) groups.push_back(registry.find(named->shape().end()));
    }
    std::vector<mkv::Call> pings;
    for (const mkv::Placement* one : groups) {
      if (one->shape().policy() != mkv::TWO_PHASE) continue;
      pings.emplace_back().set_kind(mkv::Call::PING);
      pings.back().set_group(one->shape().group());
    }
    return std::any_of(pings.begin(), pings.end(), [&](const mkv::Call& ping) {
      return router_.send(yield, ping, soon(deadline)).fate() != mkv::Reply::DONE;
    });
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
    if (job.kind() != mkv::Job::PROMOTE && needs_promotion(yield, job, deadline)) {
      return {GrpcCode::kFailedPrecondition,
              "a partition has no majority; start its nodes, or promote a replica"};
    }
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
    return ending.has_promoted() ? Answer(ending.promoted())
                                 : describe(yield, range_of(ending.shape()));
  }

  Answer describe(Yield& yield, placement::Range range) const {
    std::vector<mkv::Shape> shapes;
    for (const mkv::Placement* one : context_.registry().overlapping(range)) {
      if (one->shape().id() != 0) shapes.push_back(one->shape());
    }
    mkv::Partitions found;
    for (const mkv::Shape& shape : shapes) {
      *found.add_partitions() = directory_.describe(shape);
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
