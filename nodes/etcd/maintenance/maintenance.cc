#include "nodes/etcd/maintenance/maintenance.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/base/why.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/mvcc/history_hash.h"
#include "nodes/etcd/response.h"
#include "nodes/etcd/snapshot/export.h"
#include "nodes/raft/membership.h"
#include "nodes/storage/nameless.h"

namespace plumbline::etcd {
namespace {

// A full member begins to rewrite its tables within a second of an erasure.
constexpr Duration kOthersRewriteWithin = milliseconds(1200);

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;
using mvcc::Refusal;

constexpr Duration kStatusWaitsForReplay = seconds(1);
constexpr Duration kStatusWaitsForSize = milliseconds(100);
constexpr Duration kLookAtDefragmentEvery = milliseconds(50);

std::string sorting_path(std::size_t place) { return "sorting-" + std::to_string(place); }

}  // namespace

Maintenance::Maintenance(World& world, replica::Group& group, LiveState& live, Executor& executor,
                         http2::Server& server, const MaintenanceOptions& options)
    : world_(world),
      group_(group),
      executor_(executor),
      options_(options),
      space_(world, group, options),
      quota_(world, group, executor, options.quota_bytes, sweeper_),
      compactor_(world, group, executor, options),
      sweeper_(world, group, live, executor, space_),
      comparison_(world, group, live, executor, server, options) {
  for (std::size_t place = 0; place < kSnapshotsMax; ++place)
    storage::remove_left_name(world.disk, sorting_path(place));
  const auto add = [&](const std::string& name, auto answer) {
    server.add("/etcdserverpb.Maintenance/" + name,
               [this, answer](Yield& yield, http2::ServerCall call) {
                 return (this->*answer)(yield, call);
               });
  };
  add("Status", &Maintenance::answer_status);
  add("Hash", &Maintenance::answer_hash);
  add("HashKV", &Maintenance::answer_hash_kv);
  add("Alarm", &Maintenance::answer_alarm);
  add("Snapshot", &Maintenance::answer_snapshot);
  add("Defragment", &Maintenance::answer_defragment);
  server.add("/etcdserverpb.Maintenance/Downgrade", [](Yield&, const http2::ServerCall&) {
    return GrpcStatus{
        GrpcCode::kFailedPrecondition,
        "this is plumbd, which cannot become an older etcd; restore its snapshot with "
        "that etcd, or pass --emulated-etcd-version to report another version"};
  });
}

// A full disk refuses writes with the error of NOSPACE. It has no room to record that alarm, and
// needs no `alarm disarm` either.
Alarms Maintenance::shown_alarms() const {
  Alarms alarms = machine().alarms();
  if (group_.disk_is_full()) alarms.add_unrecorded({pb::NOSPACE, group_.options().self.value});
  return alarms;
}

GrpcStatus Maintenance::answer_status(Yield& yield, http2::ServerCall& call) {
  const raft::Raft& core = *group_.core();
  // A member that has never had a leader has no earlier state.
  const Instant limit = std::min(call.deadline(), world_.clock.now() + kStatusWaitsForReplay);
  if (group_.identity()) {
    const replica::Reply reply = executor_.catch_up_once(yield, limit);
    if (reply.how != replica::Ended::kDone) return failure_to_begin(reply);
  }
  space_.refresh(yield, std::min(limit, world_.clock.now() + kStatusWaitsForSize));
  pb::StatusResponse status;
  status.set_version(options_.etcd_version);
  const Space::Sizes sizes = space_.sizes();
  status.set_dbsize(static_cast<std::int64_t>(sizes.all));
  status.set_dbsizeinuse(static_cast<std::int64_t>(sizes.in_use));
  status.set_storageversion(options_.storage_version());
  if (!status.storageversion().empty()) {
    status.set_dbsizequota(static_cast<std::int64_t>(sizes.limit));
    status.mutable_downgradeinfo();
  }
  status.set_leader(core.leader().value);
  status.set_raftindex(core.commit().value);
  status.set_raftterm(core.term().value);
  status.set_raftappliedindex(group_.applied().value);
  status.set_islearner(raft::find_learner(core.configuration(), group_.options().self) != nullptr);
  if (!core.leader()) status.add_errors(failure_of({.how = replica::Ended::kNotLeader}).message);
  const Alarms alarms = shown_alarms();
  for (const Alarm& alarm : alarms.all()) status.add_errors(text_of(alarm));
  call.write(yield, header_at(group_, machine().revision()) + status.SerializeAsString());
  return {};
}

GrpcStatus Maintenance::unreadable(const Error& error) {
  if (is_abandoned(error)) return {GrpcCode::kCancelled, error.detail};
  group_.report_damage(error);
  return {GrpcCode::kUnavailable, because(why::kDiskFailed, "the history cannot be read")};
}

// Of what this member has, as the next one.
GrpcStatus Maintenance::answer_hash(Yield& yield, http2::ServerCall& call) {
  Revision last;
  pb::HashResponse response;
  const auto hash = [&](const mvcc::Store& store, const mvcc::Backend& backend) {
    last = store.revision();
    mvcc::StateHash state(store.compacted(), last);
    state.advance(backend, UINT64_MAX);
    response.set_hash(static_cast<std::uint32_t>(state.value()));
  };
  if (const Status read = machine().scan(yield, hash); !read) return unreadable(read.error());
  call.write(yield, header_at(group_, last) + response.SerializeAsString());
  return {};
}

GrpcStatus Maintenance::answer_hash_kv(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::HashKVRequest request;
  if (!message || !request.ParseFromString(*message)) {
    return http2::malformed_request();
  }
  std::optional<Refusal> refusal;
  Revision last;
  pb::HashKVResponse response;
  const auto hash = [&](const mvcc::Store& store, const mvcc::Backend& backend) {
    last = store.revision();
    const std::int64_t wanted = request.revision() > 0 ? request.revision() : mvcc::number_of(last);
    refusal.reset();
    if (wanted < store.compacted()) refusal = Refusal::kCompacted;
    if (wanted > mvcc::number_of(last)) refusal = Refusal::kFutureRevision;
    if (refusal) return;
    response.set_hash(mvcc::hash_of_history(backend, store.compacted(),
                                            Revision(static_cast<std::uint64_t>(wanted))));
    response.set_compact_revision(store.compacted());
    if (!options_.storage_version().empty()) response.set_hash_revision(wanted);
  };
  if (const Status read = machine().scan(yield, hash); !read) return unreadable(read.error());
  if (refusal) return grpc_status(*refusal);
  call.write(yield, header_at(group_, last) + response.SerializeAsString());
  return {};
}

GrpcStatus Maintenance::answer_alarm(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::AlarmRequest request;
  if (!message || !request.ParseFromString(*message)) {
    return http2::malformed_request();
  }
  const bool lists = request.action() == pb::AlarmRequest::GET;
  replica::Reply reply = executor_.catch_up(yield, call.deadline());
  if (!lists && reply.how == replica::Ended::kDone) {
    const BytesView origin = origin_in(call.metadata());
    if (GrpcStatus status = check_root(group_, origin); !status.ok()) return status;
    const Blob command(encode({Method::kAlarm, *message, origin}));
    reply = executor_.execute(yield, command, call.deadline());
  }
  if (reply.how != replica::Ended::kDone) return failure_of(reply);
  if (const access::Denied denial = denial_in(reply.answer)) return grpc_status(*denial);
  const Bytes response = lists ? shown_alarms().list(request.alarm()).SerializeAsString()
                               : reply.answer.value.value_or(Bytes());
  call.write(yield, header_at(group_, reply.answer.revision) + response);
  return {};
}

GrpcStatus Maintenance::answer_snapshot(Yield& yield, http2::ServerCall& call) {
  const auto place = snapshots_.take(yield, [&call] { call.drop(); });
  if (!place)
    return {GrpcCode::kResourceExhausted, because(why::kBackupLimit, backup::Places::kRefusal)};
  // The guard has waited until this member had applied all acknowledged writes.
  storage::Engine* const engine = machine().engine();
  if (engine == nullptr) return {GrpcCode::kUnimplemented, "this member has no storage engine"};
  const auto file = export_records(yield, world_, engine->snapshot(storage::ReadFrom::kDisk),
                                   sorting_path(place->number), [&] { return !call.over(); });
  const Status sent = file ? send_backup(yield, world_, **file, call, *place) : file.error();
  if (sent) return {};
  if (sent.error().code == Errc::kCorrupt) return unreadable(sent.error());
  return {GrpcCode::kUnavailable,
          because(why::kDiskFailed, "the snapshot cannot be read: ") + sent.error().message()};
}

// It goes on when its client gives up, as etcdctl does after five seconds.
GrpcStatus Maintenance::answer_defragment(Yield& yield, http2::ServerCall& call) {
  while (is_defragmenting_) {
    if (call.over()) return {};
    world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtDefragmentEvery);
  }
  is_defragmenting_ = true;
  GrpcStatus status = defragment(yield, Bytes(origin_in(call.metadata())));
  is_defragmenting_ = false;
  if (status.ok()) call.write(yield, header_at(group_, machine().revision()));
  return status;
}

// Records are removed through the log, because equal logs must give equal records. Tables are
// rewritten on this member only. If the erasures do not fit at once, the two steps take turns.
GrpcStatus Maintenance::defragment(Yield& yield, const Bytes& origin) {
  for (bool is_first = true;; is_first = false) {
    const auto before = sweeper_.progress();
    const replica::Reply swept = sweeper_.sweep(yield, origin);
    const bool goes_on = swept.how == replica::Ended::kNoSpace && machine().engine() != nullptr &&
                         (is_first || sweeper_.progress() != before);
    if (swept.how != replica::Ended::kDone && !goes_on) return failure_of(swept);
    if (const access::Denied denial = denial_in(swept.answer)) return grpc_status(*denial);
    if (machine().engine() == nullptr) return {};
    if (const Status done = sweeper_.rewrite_all(yield); !done) {
      if (goes_on) return failure_of(swept);
      return {GrpcCode::kUnavailable,
              because(why::kDiskFailed, "cannot defragment: ") + done.error().message()};
    }
    if (!goes_on) return {};
    world_.tasks.sleep_until(yield, world_.clock.now() + kOthersRewriteWithin);
  }
}

}  // namespace plumbline::etcd
