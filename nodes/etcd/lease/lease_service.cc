// The service Lease of etcd's v3 API, on any member. A stream reads on while it waits for the
// leader (lease_keeper.cc), and then asks about all keep-alives that have arrived meanwhile.

#include "nodes/etcd/lease/lease_service.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "network/etcd/forward.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/response.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/attempts.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcStatus;
using lease::Standing;

constexpr char kAskLeader[] = "/plumbline.Member/Lease";
// Of one stream. Further keep-alives are read when these are answered.
constexpr std::size_t kUnansweredMax = 4096;
constexpr Duration kAnswerWithin = seconds(7);

std::int64_t seconds_of(Duration span) { return span.ns / seconds(1).ns; }

// The keep-alives of a stream that are read and not answered yet.
struct KeepAlives {
  void read_from(Yield& yield, http2::ServerCall& call) {
    pb::LeaseKeepAliveRequest request;
    while (!end) {
      if (leases.size() >= marks::limit("lease.few_unanswered", kUnansweredMax, 64))
        return answered.rest(yield);
      const std::optional<Bytes> message = call.read_or_rest(yield);
      if (yield.rests()) return;
      if (!message) return finish({});
      if (!request.ParseFromString(*message)) return finish(http2::malformed_request());
      leases.emplace_back(request.id());
      arrived.set();
    }
  }
  void finish(GrpcStatus status) {
    end = std::move(status);
    arrived.set();
    answered.set();
  }

  std::vector<LeaseId> leases;
  std::optional<GrpcStatus> end;  // no more are read
  fiber::Event arrived;
  fiber::Event answered;
};

void put_standing(const std::optional<Standing>& decided, forward::LeaseAnswer& answer) {
  const Standing standing = decided.value_or(Standing{Standing::Kind::kNotLeading});
  answer.set_standing(static_cast<std::uint32_t>(standing.kind));
  answer.set_ttl(standing.ttl.ns);
  answer.set_left(standing.left.ns);
}

std::optional<Standing> standing_in(const forward::LeaseAnswer& answer) {
  const auto kind = static_cast<Standing::Kind>(answer.standing());
  if (kind != Standing::Kind::kAlive && kind != Standing::Kind::kAbsent) return std::nullopt;
  return Standing{kind, {answer.ttl()}, {answer.left()}};
}

}  // namespace

LeaseService::LeaseService(World& world, replica::Group& group, LiveState& live, Executor& executor,
                           http2::Server& server, Duration checkpoint_interval)
    : world_(world),
      group_(group),
      live_(live),
      executor_(executor),
      keeper_(world, group, live, executor, checkpoint_interval) {
  server.add(kAskLeader,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
  server.add("/etcdserverpb.Lease/LeaseKeepAlive",
             [this](Yield&, http2::ServerCall call) { return keep_alive(call); });
  server.add("/etcdserverpb.Lease/LeaseTimeToLive",
             [this](Yield& yield, http2::ServerCall call) { return look_up(yield, call); });
}

Standing LeaseService::standing_of(Yield& yield, LeaseId lease) {
  return ask(yield, {lease}, false).standings[0].value_or(Standing{Standing::Kind::kNotLeading});
}

void LeaseService::sort_by_end(Bytes& response) const {
  pb::LeaseLeasesResponse list;
  list.ParseFromString(response);
  // Leases that a new leader grants before its first look at the clock get one deadline.
  std::vector<std::tuple<Instant, Instant, std::int64_t>> ends;
  for (const pb::LeaseStatus& one : list.leases()) {
    const LeaseId lease(one.id());
    ends.emplace_back(live_.leases.end_of(lease), live_.leases.renewal_of(lease), one.id());
  }
  std::ranges::sort(ends);
  list.Clear();
  for (const auto& [end, renewal, id] : ends) list.add_leases()->set_id(id);
  response = list.SerializeAsString();
}

// `leases` may grow meanwhile. Each attempt asks about all, so that none waits for another.
LeaseService::Answer LeaseService::ask(Yield& yield, const std::vector<LeaseId>& leases,
                                       bool keep_alive) {
  const Instant deadline = world_.clock.now() + kAnswerWithin;
  const Term term = executor_.term();
  Answer answer;
  const replica::Reply last = replica::try_until(yield, world_, deadline, [&] {
    const std::vector<LeaseId> asked(leases.begin(), leases.end());
    answer = executor_.leads() ? Answer{keeper_.ask(yield, asked, keep_alive, deadline)}
                               : ask_leader(yield, asked, keep_alive, deadline);
    const auto is_decided = [](const auto& standing) { return standing.has_value(); };
    if (std::ranges::any_of(answer.standings, is_decided)) return replica::Reply();
    return replica::Reply{.how = replica::Ended::kNotLeader, .cause = answer.reply.cause};
  });
  answer.reply = executor_.with_cause(last, term, deadline);
  return answer;
}

LeaseService::Answer LeaseService::ask_leader(Yield& yield, std::span<const LeaseId> leases,
                                              bool keep_alive, Instant deadline) {
  forward::LeaseQuestion question;
  question.set_cluster(group_.options().log.identity.cluster);
  question.set_to(executor_.leader().value);
  question.set_lease(leases.front().value);
  for (const LeaseId lease : leases.subspan(1)) question.add_more(lease.value);
  question.set_keep_alive(keep_alive);
  const http2::Reply reply = executor_.call_leader(yield, kAskLeader, question.SerializeAsString(),
                                                   deadline, replica::Repeat::kSafe);
  Answer answer;
  forward::LeaseAnswer message;
  if (reply.status.ok() && message.ParseFromString(reply.message)) {
    answer.standings.push_back(standing_in(message));
    for (const auto& one : message.more()) answer.standings.push_back(standing_in(one));
  } else {
    answer.reply = Executor::failure_of_call(reply);
  }
  answer.standings.resize(leases.size());
  return answer;
}

GrpcStatus LeaseService::answer_member(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  forward::LeaseQuestion question;
  if (!message || !question.ParseFromString(*message) ||
      static_cast<std::size_t>(question.more_size()) >= kUnansweredMax) {
    return http2::malformed_request();
  }
  // Executor::admit_member() could wait for a large command.
  if (!are_member_credentials(machine_of(group_).accounts(), call.metadata())) {
    return forward::only_for_members();
  }
  std::vector<LeaseId> leases{LeaseId(question.lease())};
  for (const std::int64_t lease : question.more()) leases.emplace_back(lease);
  // The address of a member may be that of another server by now.
  LeaseKeeper::Standings standings(1);
  if (question.cluster() == group_.options().log.identity.cluster &&
      question.to() == group_.options().self.value) {
    const Instant deadline = std::min(call.deadline(), world_.clock.now() + kAnswerWithin);
    standings = keeper_.ask(yield, leases, question.keep_alive(), deadline);
  }
  forward::LeaseAnswer answer;
  put_standing(standings[0], answer);
  for (std::size_t i = 1; i < standings.size(); ++i) put_standing(standings[i], *answer.add_more());
  call.write(yield, answer.SerializeAsString());
  return {};
}

GrpcStatus LeaseService::keep_alive(http2::ServerCall& call) {
  const auto open = std::make_shared<KeepAlives>();
  world_.tasks.spawn("lease.read",
                     [open, call](Yield& own) mutable { open->read_from(own, call); });
  return call.continue_with([this, open](Yield& yield, http2::ServerCall& stream) {
    GrpcStatus status;
    while (status.ok() && !stream.over()) {
      if (open->leases.empty()) {
        if (!open->end) open->arrived.rest(yield);
        return open->end.value_or(status);
      }
      status = renew(yield, stream, open->leases);
      open->answered.set();
    }
    open->finish(status);
    return status;
  });
}

// Removes the leases that it has answered. Others may be appended meanwhile.
GrpcStatus LeaseService::renew(Yield& yield, http2::ServerCall& call,
                               std::vector<LeaseId>& leases) {
  // The stream may be older than the last change of the accounts.
  const access::Accounts& accounts = machine_of(group_).accounts();
  const access::Caller caller = decode_origin(origin_in(call.metadata())).caller;
  if (const access::Denied denial = accounts.check_user(caller)) return grpc_status(*denial);
  const Answer answer = ask(yield, leases, true);
  if (answer.reply.how != replica::Ended::kDone) return failure_of(answer.reply);
  const Bytes header = header_at(group_, group_.state().revision());
  std::size_t kept = 0;
  for (std::size_t i = 0; i < leases.size(); ++i) {
    if (i >= answer.standings.size() || !answer.standings[i]) {
      leases[kept++] = leases[i];
      continue;
    }
    pb::LeaseKeepAliveResponse response;
    response.set_id(leases[i].value);
    response.set_ttl(seconds_of(answer.standings[i]->ttl));  // 0 when there is no such lease
    if (response.ttl() != 0) ++live_.counts.renewed_leases;
    call.write(yield, header + response.SerializeAsString());
  }
  leases.resize(kept);
  return {};
}

GrpcStatus LeaseService::look_up(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::LeaseTimeToLiveRequest request;
  if (!message || !request.ParseFromString(*message)) return http2::malformed_request();
  const Answer answer = ask(yield, {LeaseId(request.id())}, false);
  if (answer.reply.how != replica::Ended::kDone) return failure_of(answer.reply);
  const Standing standing = *answer.standings[0];
  marks::may_stall(yield, "lease.time_looked_up");
  const replica::Reply known =
      executor_.read(yield, encode({Method::kLeaseTimeToLive, *message}), false, call.deadline());
  if (known.how != replica::Ended::kDone) return failure_of(known);
  pb::LeaseTimeToLiveResponse response;
  const access::Accounts& accounts = machine_of(group_).accounts();
  // The response names the keys of the lease, so the caller must be allowed to read each of them.
  if (accounts.enabled() && response.ParseFromString(*known.answer.value)) {
    const access::Caller caller = decode_origin(origin_in(call.metadata())).caller;
    for (const Bytes& key : response.keys()) {
      const access::Denied denial = accounts.check(caller, access::Right::kRead, {key, {}});
      if (denial) return grpc_status(*denial);
    }
    response.Clear();
  }
  response.set_ttl(standing.kind == Standing::Kind::kAlive ? seconds_of(standing.left) : -1);
  call.write(yield, header_at(group_, known.answer.revision) + *known.answer.value +
                        response.SerializeAsString());
  return {};
}

}  // namespace plumbline::etcd
