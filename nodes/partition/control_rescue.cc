#include "nodes/partition/control_rescue.h"

#include <set>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/partition/pipeline/renewal.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/survivors.h"

namespace plumbline::partition {
namespace {

using http2::GrpcCode;

constexpr Duration kLookAtMembersEvery = milliseconds(50);
constexpr Duration kRenewBinlogWithin = seconds(60);

Service::Answer needs_other_nodes(const mkv::Shape& shape) {
  return {
      GrpcCode::kFailedPrecondition,
      placement::name_of(shape) + (shape.id() == 0 ? "" : ", which has an unfinished change,") +
          because(
              why::kHindered,
              " needs its other nodes; start them, with empty directories if their data is lost, "
              "and try again")};
}

Service::Answer has_replica(const mkv::Shape& shape, const std::string& node) {
  return Service::invalid("node " + node + " has a replica of " + placement::name_of(shape) +
                          "; if that has no leader, run `plumbctl partition promote " +
                          placement::argument_for(shape.id(), shape.group()) + " --node " + node +
                          " --accept-loss`");
}

// Another reset or a promotion gives the keys to a new group, which the survey has not seen.
bool is_overtaken(const placement::Registry& registry, const mkv::Shape& surveyed) {
  const mkv::Job* const job = registry.find_job(surveyed.start());
  return registry.find(surveyed.start())->shape().version() != surveyed.version() ||
         (job != nullptr && job->step().kind() == mkv::Step::PROMOTE);
}

}  // namespace

// The node is asked first, because a promotion that has begun cannot be given up.
Service::Answer ControlRescue::promote(Yield& yield, mkv::PromoteRequest& request,
                                       Instant deadline) {
  if (!context_.members().contains(NodeId(request.node()))) return no_member(request.node());
  mkv::Call call;
  call.set_node(request.node());
  if (auto missing = jobs_.address(yield, call, request.id(), deadline, request.group()))
    return *missing;
  const mkv::Shape shape = call.command().step().shape();
  if (jobs_.has_leader(yield, shape))
    return Service::invalid(placement::name_of(shape) + " has a leader; move it instead");
  if (!give_up_disks(yield, shape, deadline))
    return Service::failure_of(make_reply(mkv::Reply::ELSEWHERE));
  // If the other replicas are known to be lost, the group goes on. Otherwise they may return, and
  // a new group takes over, which they cannot disturb.
  if (context_.has_protocol_2()) {
    call.set_kind(mkv::Call::CONTINUE);
    const mkv::Reply continued = router_.send(yield, call, jobs_.soon(deadline));
    if (continued.fate() != mkv::Reply::DONE) return Service::failure_of(continued);
    if (continued.has_position()) return renew_binlog(yield, shape, continued.position(), deadline);
  }
  if (shape.id() == 0 || context_.registry().find_job(shape.start()) != nullptr)
    return needs_other_nodes(shape);
  call.set_kind(mkv::Call::MAY_PROMOTE);
  const mkv::Reply reply = router_.send(yield, call, jobs_.soon(deadline));
  if (reply.fate() != mkv::Reply::DONE)
    return Service::failure_of(
        reply.fate() == mkv::Reply::INVALID ? reply : make_reply(mkv::Reply::ELSEWHERE));
  mkv::Job job = make_job(mkv::Job::PROMOTE, request.id());
  job.mutable_shape()->set_version(shape.version());
  return renew_binlog(yield, shape, jobs_.run(yield, std::move(job), deadline, {request.node()}),
                      deadline);
}

Service::Answer ControlRescue::reset(Yield& yield, mkv::ResetRequest& request, Instant deadline) {
  mkv::Call call;
  if (auto missing = jobs_.address(yield, call, request.id(), deadline, request.group()))
    return *missing;
  if (!context_.has_protocol_2()) return needs_upgrade();
  const mkv::Shape& shape = call.command().step().shape();
  const std::string name = placement::name_of(shape);
  const std::vector<mkv::Call> calls = survey_of(context_, GroupId(shape.group()));
  const std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
  const std::set<NodeId> returning = context_.node.returning_nodes();
  std::string silent;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const std::string node = std::to_string(calls[i].node());
    if (replies[i].standing().has_range()) return has_replica(shape, node);
    if (replies[i].fate() != mkv::Reply::DONE && !returning.contains(NodeId(calls[i].node())))
      silent +=
          "; node " + node + because(why::kNoMajority, " does not answer, and may still have them");
  }
  // A replica that returns could have applied half of the unfinished step.
  if (!silent.empty() && context_.registry().find_job(shape.start()) != nullptr)
    return needs_other_nodes(shape);
  if (!request.accept_loss())
    return Service::invalid("a reset loses all values of " + name +
                            ", also an old copy that a node has set aside, and all that is only on "
                            "the former disk of its nodes" +
                            silent + "; to accept that, add --accept-loss");
  if (!give_up_disks(yield, shape, deadline))
    return Service::failure_of(make_reply(mkv::Reply::ELSEWHERE));
  mkv::Job job = placement::job_about(mkv::Job::RESET, shape);
  choose_running(yield, job, placement::is_unlogged(shape) ? 1 : context_.options.replicas);
  if (is_overtaken(context_.registry(), shape)) {
    return {
        GrpcCode::kResourceExhausted,
        because(why::kPartitionsChanging, "another change is in progress, or has just changed ") +
            name + "; try again"};
  }
  // With this number, the registry refuses the job if it is overtaken on its way.
  job.set_planned_at(context_.registry().state().last_number());
  return renew_binlog(yield, shape, jobs_.run(yield, std::move(job), deadline), deadline);
}

// Readers of the binlog may have seen changes that are lost now. Returns `rescued`.
Service::Answer ControlRescue::renew_binlog(Yield& yield, const mkv::Shape& shape, Answer rescued,
                                            Instant deadline) {
  if (!rescued.status.ok() || shape.id() == 0 || pipeline::binlog_length(shape) == 0)
    return rescued;
  mkv::Call call;
  call.set_key(shape.start());
  *call.mutable_command() = pipeline::make_renewal(context_.time_of_day());
  if (router_.send(yield, call, jobs_.soon(deadline)).fate() == mkv::Reply::DONE) return rescued;
  // The operator cannot repeat the rescue, so the renewal outlasts the request.
  context_.world.tasks.spawn("renew binlog", [this, call](Yield& own) {
    router_.send(own, call, context_.after(kRenewBinlogWithin));
  });
  return rescued;
}

// Lets the nodes of the group return that wait for their former disks. True when they have.
bool ControlRescue::give_up_disks(Yield& yield, const mkv::Shape& shape, Instant deadline) {
  const std::set<NodeId> returning = context_.node.returning_nodes();
  for (;;) {
    mkv::Call call = ping_of(kRegistryGroup);
    for (const mkv::Call& one : survey_of(context_, GroupId(shape.group()))) {
      if (returning.contains(NodeId(one.node())))
        call.add_given_up(one.command().step().add().member());
    }
    if (call.given_up().empty()) return true;
    router_.send(yield, call, jobs_.soon(deadline));
    if (!context_.pause(yield, kLookAtMembersEvery, deadline)) return false;
  }
}

void ControlRescue::choose_running(Yield& yield, mkv::Job& job, std::size_t wanted) {
  const std::set<std::uint32_t> silent = jobs_.find_silent(yield);
  for (const auto& [node, member] : context_.members()) {
    if (static_cast<std::size_t>(job.replicas_size()) == wanted) return;
    if (!silent.contains(member.member())) *job.add_replicas() = member;
  }
}

}  // namespace plumbline::partition
