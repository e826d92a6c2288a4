#include <memory>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/partition/control_jobs.h"
#include "nodes/partition/control_rescue.h"
#include "nodes/partition/control_steering.h"
#include "nodes/partition/service.h"

namespace plumbline::partition {
namespace {

using http2::GrpcCode;

constexpr Duration kControlTimeMax = seconds(3600);

class ControlService final : public Service {
 public:
  ControlService(Context& context, Directory& directory, Router& router, http2::Server& server)
      : Service(context, directory, router, server,
                {"mkv.ControlPlane", context.options.control_rate, kControlTimeMax, true}),
        jobs_(context, directory, router),
        rescue_(context, router, jobs_),
        steering_(context, router, jobs_) {
    add("AddPartition", &ControlService::add_partition);
    add("RmPart", &ControlService::remove);
    add("ListPart", &ControlService::list);
    add("Split", &ControlService::split);
    add("Merge", &ControlService::merge);
    add("Move", &ControlService::move);
    add("Promote", rescue_, &ControlRescue::promote);
    add("Snapshot", &ControlService::snapshot);
    add("Drain", steering_, &ControlSteering::drain);
    add("Reset", rescue_, &ControlRescue::reset);
    add("Plan", steering_, &ControlSteering::plan);
    add("Steer", steering_, &ControlSteering::steer);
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
    if (request.nodes().empty())
      context_.choose_replicas(job, jobs_.load_without(jobs_.find_silent(yield)));
    return jobs_.run(yield, std::move(job), deadline,
                     {request.nodes().begin(), request.nodes().end()});
  }

  // An empty request must not remove everything.
  Answer remove(Yield& yield, mkv::RmPartRequest& request, Instant deadline) {
    const bool has_range = request.has_start() || !request.end().empty();
    if (has_range == (request.id() != 0))
      return invalid("name either the id of a partition or a range");
    mkv::Job job = make_job(mkv::Job::REMOVE, request.id());
    placement::set_range(*job.mutable_shape(), range_of(request));
    job.set_purge(request.purge());
    return jobs_.run(yield, std::move(job), deadline);
  }

  Answer list(Yield& yield, mkv::ListPartRequest& /*request*/, Instant deadline) {
    return jobs_.catch_up(yield, deadline) ? jobs_.describe(yield, {})
                                           : failure_of(make_reply(mkv::Reply::ELSEWHERE));
  }

  Answer split(Yield& yield, mkv::SplitRequest& request, Instant deadline) {
    // The new partitions begin with the listed replicas, and would have no majority.
    const mkv::Placement* const parent = context_.registry().find_partition(request.id());
    if (parent != nullptr &&
        2 * context_.committed_members().count_lost(parent->replicas()) > parent->replicas_size()) {
      return {
          GrpcCode::kFailedPrecondition,
          placement::name_of(parent->shape()) +
              because(
                  why::kHindered,
                  " is missing most of its replicas; wait until they are rebuilt, or move it to "
                  "the nodes that are left")};
    }
    mkv::Job job = make_job(mkv::Job::SPLIT, request.id(), mkv::CUT);
    *job.mutable_keys() = request.keys();
    return jobs_.run(yield, std::move(job), deadline);
  }

  Answer merge(Yield& yield, mkv::MergeRequest& request, Instant deadline) {
    return jobs_.run(yield, make_job(mkv::Job::MERGE, request.id()), deadline);
  }

  Answer move(Yield& yield, mkv::MoveRequest& request, Instant deadline) {
    return jobs_.run(yield, make_job(mkv::Job::MOVE, request.id(), mkv::PLACED), deadline,
                     {request.nodes().begin(), request.nodes().end()}, request.force());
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
    const mkv::Reply reply = router_.send(yield, call, jobs_.soon(deadline));
    if (reply.fate() == mkv::Reply::DONE) return reply.position();
    return context_.members().contains(NodeId(request.node())) ? failure_of(reply)
                                                               : no_member(request.node());
  }

  Answer snapshot(Yield& yield, mkv::SnapshotRequest& request, Instant deadline) {
    if (request.node() != 0) return snapshot_replica(yield, request, deadline);
    mkv::Call call;
    call.set_kind(mkv::Call::EXPORT);
    call.set_path(request.path());
    if (auto missing = jobs_.address(yield, call, request.id(), deadline)) return *missing;
    mkv::Reply reply = router_.try_here(yield, call, jobs_.soon(deadline));
    if (reply.fate() == mkv::Reply::ELSEWHERE)
      reply = router_.send(yield, call, jobs_.soon(deadline));
    return reply.fate() == mkv::Reply::DONE ? Answer(reply.position()) : failure_of(reply);
  }

  ControlJobs jobs_;
  ControlRescue rescue_;
  ControlSteering steering_;
};

}  // namespace

std::unique_ptr<Service> make_control_service(Context& context, Directory& directory,
                                              Router& router, http2::Server& server) {
  return std::make_unique<ControlService>(context, directory, router, server);
}

}  // namespace plumbline::partition
