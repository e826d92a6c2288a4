#include "nodes/etcd/leader_check.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "nodes/base/why.h"
#include "nodes/etcd/response.h"
#include "nodes/raft/describe.h"

namespace plumbline::etcd {
namespace {

// Three times without a leader end a stream, as in etcd.
constexpr Duration kLeaderCheckEvery = seconds(1);
constexpr int kChecksWithoutLeader = 3;

// Other calls are not ended once they have begun: the error would claim that a write has failed.
bool is_stream(std::string_view method) {
  constexpr std::array kNames{"/Watch",       "/LeaseKeepAlive", "/Observe",
                              "/RangeStream", "/Snapshot",       "/ServerReflectionInfo"};
  return std::ranges::any_of(kNames, [&](const char* name) { return method.ends_with(name); });
}

bool waits_for_changes(std::string_view method) {
  return method.ends_with("/Watch") || method.ends_with("/Observe");
}

http2::GrpcStatus no_leader() { return failure_of({.how = replica::Ended::kNotLeader}); }

}  // namespace

// etcd's client for Go repeats a write at another member only after this text.
std::string word_lag(std::string_view method, const std::string& why) {
  if (is_stream(method) || method.ends_with("/Range")) return why;
  return because(why::kLaggard, "there is no connection available");
}

LeaderCheck::LeaderCheck(World& world, const replica::Group& group, http2::Server& server)
    : world_(world), group_(group) {
  server.wrap([this](Yield&, http2::ServerCall& call,
                     const std::function<http2::GrpcStatus()>& next) { return run(call, next); });
  world.tasks.spawn("leader.check", [this](Yield& yield) { end_streams(yield); });
}

http2::GrpcStatus LeaderCheck::run(http2::ServerCall& call,
                                   const std::function<http2::GrpcStatus()>& next) {
  if (lacks_leader(group_, call.metadata())) return no_leader();
  if (!is_stream(call.method())) return next();
  const auto stream = streams_.insert(streams_.end(), OpenStream{call});
  return call.when_ended(next(), [this, stream](http2::ServerCall&, http2::GrpcStatus& status) {
    if (stream->ended) status = *stream->ended;
    streams_.erase(stream);
  });
}

void LeaderCheck::end_streams(Yield& yield) {
  for (int checks = 0;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kLeaderCheckEvery);
    const bool has_leader = group_.core() != nullptr && group_.core()->leader();
    checks = has_leader ? 0 : checks + 1;
    const bool is_removed = group_.core() != nullptr && raft::was_removed(*group_.core());
    const bool is_cut_off = is_removed || checks >= kChecksWithoutLeader;
    if (!is_cut_off && !group_.is_behind()) continue;
    for (OpenStream& stream : streams_) {
      if (!stream.ended) stream.ended = reason_to_end(stream.call, is_cut_off);
      if (stream.ended) stream.call.finish(*stream.ended);
    }
  }
}

// An operator may still save the data of such a member. After the text of no_leader(), etcd's
// client for Go ends a watch; after any other, it goes on at another member.
std::optional<http2::GrpcStatus> LeaderCheck::reason_to_end(const http2::ServerCall& call,
                                                            bool is_cut_off) const {
  if (is_cut_off && lacks_leader(group_, call.metadata())) return no_leader();
  const bool is_watch = waits_for_changes(call.method());
  if (is_watch && group_.core() != nullptr && raft::was_removed(*group_.core())) return no_leader();
  if (is_watch && is_cut_off) {
    return http2::GrpcStatus{http2::GrpcCode::kUnavailable,
                             because(why::kNoLeader, "this member has no leader; ask another one")};
  }
  const std::optional<std::string> why = group_.why_behind();
  if (!why || !(is_watch || call.method().ends_with("/LeaseKeepAlive"))) return std::nullopt;
  return http2::GrpcStatus{http2::GrpcCode::kUnavailable, *why};
}

}  // namespace plumbline::etcd
