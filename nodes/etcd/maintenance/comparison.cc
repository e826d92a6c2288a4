// Finds a member whose data differs from that of the others.
//
// 1. A member commits a command that marks a place in the log.
// 2. Each member freezes its state when it applies that entry, and hashes it on a worker.
// 3. The first member collects the hashes, and raises the alarm CORRUPT for those that differ.
//
// All hashes belong to one log index, so a member that only lags raises no alarm.

#include "nodes/etcd/maintenance/comparison.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "network/etcd/forward.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/mvcc/history_hash.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

constexpr char kAskForHash[] = "/plumbline.Member/Hash";
// A node that stops waits for the step that a worker has begun.
constexpr std::uint64_t kHashedBytesAtOnce = 4 << 20;
constexpr std::size_t kHashesKept = 16;
constexpr Duration kLookForHashEvery = milliseconds(20);
// Beyond the time that another member may need to hash.
constexpr Duration kHashAnswerWithin = seconds(2);
constexpr Duration kCompareAgainAfter = milliseconds(500);
constexpr Duration kCompareAgainAfterMax = seconds(3600);

// Those that differ from a majority of all members. Without such a majority, member 0.
std::vector<ReplicaId> suspects_among(const std::map<ReplicaId, std::uint64_t>& hashes,
                                      std::size_t members) {
  std::map<std::uint64_t, std::size_t> holders;
  for (const auto& [member, hash] : hashes) ++holders[hash];
  if (holders.size() == 1) return {};
  const auto agreed = std::find_if(holders.begin(), holders.end(),
                                   [&](const auto& one) { return 2 * one.second > members; });
  if (agreed == holders.end()) return {ReplicaId()};
  std::vector<ReplicaId> suspects;
  for (const auto& [member, hash] : hashes) {
    if (hash != agreed->first) suspects.push_back(member);
  }
  return suspects;
}

}  // namespace

Comparison::Comparison(World& world, replica::Group& group, LiveState& live, Executor& executor,
                       http2::Server& server, const MaintenanceOptions& options)
    : world_(world), group_(group), live_(live), executor_(executor) {
  server.add(kAskForHash,
             [this](Yield& yield, http2::ServerCall call) { return answer_member(yield, call); });
  world.tasks.spawn("hash states", [this](Yield& yield) { hash_states(yield); });
  if (options.compares_at_start) {
    world.tasks.spawn("compare", [this](Yield& yield) { compare(yield, Instant::never()); });
  }
  if (options.compare_every <= Duration()) return;
  world.tasks.spawn("compare", [this, every = options.compare_every](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + every);
      if (executor_.leads()) compare(yield, world_.clock.now() + every);
    }
  });
}

void Comparison::hash_states(Yield& yield) {
  while (const std::optional<FrozenState> state = live_.to_hash.pop(yield)) {
    is_hashing_ = true;
    const Instant begun = world_.clock.now();
    const FrozenRecords& records = *state->records;
    mvcc::StateHash hash(state->compacted, state->revision);
    for (bool done = false; !done && records.status();) {
      const std::uint64_t bytes = marks::unusual("etcd.short_hash_step") ? 256 : kHashedBytesAtOnce;
      world_.workers.run(yield, [&] { done = hash.advance(records.backend(), bytes); });
    }
    is_hashing_ = false;
    hashing_time_ = world_.clock.now() - begun;
    if (const Status read = records.status(); !read) {
      group_.report_damage(read.error());
      continue;
    }
    if (hashes_.size() == kHashesKept) hashes_.erase(hashes_.begin());
    hashes_[state->index] = hash.value();
  }
}

std::optional<std::uint64_t> Comparison::own_hash(Yield& yield, LogIndex index, Instant deadline) {
  while (!hashes_.contains(index)) {
    const bool may_come = group_.applied() < index || is_hashing_ || !live_.to_hash.empty();
    if (!may_come || world_.clock.now() >= deadline) return std::nullopt;
    world_.tasks.sleep_until(yield, world_.clock.now() + kLookForHashEvery);
  }
  return hashes_.at(index);
}

http2::GrpcStatus Comparison::answer_member(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  forward::HashQuestion question;
  if (!message || !question.ParseFromString(*message) || call.deadline() == Instant::never()) {
    return {http2::GrpcCode::kInvalidArgument, "the call needs a HashQuestion and a time limit"};
  }
  // The hash of another server at this address would raise a false alarm.
  if (question.cluster() != group_.options().log.identity.cluster ||
      question.to() != group_.options().self.value) {
    return {http2::GrpcCode::kFailedPrecondition, "its address is that of another server"};
  }
  const auto hash = own_hash(yield, LogIndex(question.index()), call.deadline());
  if (!hash) return {http2::GrpcCode::kNotFound, "it has no hash of that state"};
  forward::HashAnswer answer;
  answer.set_hash(*hash);
  call.write(yield, answer.SerializeAsString());
  return {};
}

Result<std::uint64_t> Comparison::ask_member(Yield& yield, ReplicaId member, LogIndex index) {
  const std::shared_ptr<http2::Client> client = executor_.client_of(member);
  if (client == nullptr) return Error{Errc::kNotFound, "its address is not known"};
  forward::HashQuestion question;
  question.set_cluster(group_.options().log.identity.cluster);
  question.set_to(member.value);
  question.set_index(index.value);
  const Instant deadline = world_.clock.now() + kHashAnswerWithin + hashing_time_ * 10;
  const http2::Reply reply =
      client->call(yield, kAskForHash, question.SerializeAsString(), {.deadline = deadline});
  forward::HashAnswer answer;
  if (reply.status.ok() && answer.ParseFromString(reply.message)) return answer.hash();
  return Error{Errc::kRefused, reply.status.message};
}

// Each round reads all data on all members. So the pauses grow while a member is away.
void Comparison::compare(Yield& yield, Instant limit) {
  for (Duration pause = kCompareAgainAfter;;) {
    const Round round = run_round(yield);
    if (round == Round::kComplete) return;
    if (round == Round::kIncomplete) {
      pause = std::min(std::max(pause * 2, hashing_time_ * 10), kCompareAgainAfterMax);
    }
    if (world_.clock.now() + pause > limit) return;
    world_.tasks.sleep_until(yield, world_.clock.now() + pause);
  }
}

Comparison::Round Comparison::run_round(Yield& yield) {
  if (group_.core() == nullptr) return Round::kNotBegun;
  const replica::Reply entry =
      executor_.execute(yield, Blob(encode({Method::kCompare, {}})), Instant::never());
  if (entry.how != replica::Ended::kDone) return Round::kNotBegun;
  const std::optional<std::uint64_t> own = own_hash(yield, entry.index, Instant::never());
  if (!own) return Round::kNotBegun;
  marks::may_stall(yield, "etcd.state_hashed");
  const auto members = raft::members_of(group_.core()->configuration());
  Hashes hashes;
  for (const ReplicaId member : members) {
    const bool is_self = member == group_.options().self;
    const Result<std::uint64_t> hash = is_self ? *own : ask_member(yield, member, entry.index);
    // A member without an answer may be the damaged one. It does not count as agreeing, and the
    // round stays incomplete.
    if (hash) {
      hashes[member] = *hash;
      continue;
    }
    notice(Notice::Level::kWarning, "cannot compare its state with that of member " +
                                        std::to_string(member.value) +
                                        " yet: " + hash.error().detail);
  }
  const bool judged = hashes.empty() || judge(yield, hashes, members.size(), entry.answer.revision);
  return judged && hashes.size() == members.size() ? Round::kComplete : Round::kIncomplete;
}

bool Comparison::judge(Yield& yield, const Hashes& hashes, std::size_t members, Revision revision) {
  const std::string at = " at revision " + std::to_string(revision.value);
  const std::vector<ReplicaId> suspects = suspects_among(hashes, members);
  if (suspects.empty() && hashes.size() == members) {
    notice(Notice::Level::kInfo, "has found that all members have the same state" + at);
  }
  for (const ReplicaId suspect : suspects) {
    const Blob command(raise_command({etcdserverpb::CORRUPT, suspect.value}));
    const replica::Reply raised = executor_.execute(yield, command, Instant::never());
    if (raised.how != replica::Ended::kDone) return false;
    const std::string finding =
        suspect ? "the state of member " + std::to_string(suspect.value) + " differs"
                : "no majority of the members has shown the same state";
    notice(Notice::Level::kWarning,
           std::string("has raised the alarm CORRUPT: ")
               .append(finding)
               .append(at)
               .append("; replace the member that differs, and run `etcdctl alarm disarm`"));
  }
  return true;
}

void Comparison::notice(Notice::Level level, std::string text) const {
  if (group_.options().notice) group_.options().notice({level, std::move(text)});
}

}  // namespace plumbline::etcd
