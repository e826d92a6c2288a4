#include "scenarios/stores/etcd/clients/recorded_store.h"

#include <array>
#include <string_view>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

using checker::Function;
using checker::Outcome;
using checker::Value;
using checker::mvcc::KvRequest;
using checker::mvcc::RequestKind;
using Fate = CallResult::Fate;

namespace pb = etcdserverpb;

constexpr std::string_view kZero("\0", 1);

// Errors that show something about the store, as histories name them.
struct KnownError {
  std::string_view text;
  std::string_view name;
};
constexpr std::array kKnownErrors = {
    KnownError{"required revision has been compacted", "compacted"},
    KnownError{"required revision is a future revision", "future-revision"},
    KnownError{"requested lease not found", "lease-not-found"},
    KnownError{"duplicate key given in txn request", "duplicate-key"},
};

Outcome outcome_of(Fate fate) {
  switch (fate) {
    case Fate::kOk: return Outcome::kOk;
    case Fate::kRefused:
    case Fate::kFailed: return Outcome::kFail;
    case Fate::kUnknown: break;
  }
  return Outcome::kUnknown;
}

std::optional<Value> known_error(const CallResult& result) {
  if (result.fate != Fate::kRefused) return std::nullopt;
  for (const KnownError& known : kKnownErrors) {
    if (result.problem.find(known.text) == std::string::npos) continue;
    return Value(Value::List{Value("error"), Value(known.name)});
  }
  return std::nullopt;
}

// Empty if the call has failed.
template <class Message>
Message parsed(const CallResult& result) {
  Message message;
  if (result.fate == Fate::kOk) message.ParseFromString(result.message);
  return message;
}

}  // namespace

std::string RecordedStore::method_for(const KvRequest& request) const {
  return method_of(request) +
         (streams_ranges_ && request.kind == RequestKind::kRange ? "Stream" : "");
}

bool RecordedStore::record(std::size_t index, const CallResult& result,
                           const std::vector<Value>& results,
                           std::optional<std::int64_t> revision) {
  checker::Operation answer;
  answer.outcome = outcome_of(result.fate);
  if (answer.outcome == Outcome::kOk) {
    answer.results = results;
    answer.revision = revision;
  } else if (const auto error = known_error(result)) {
    answer.outcome = Outcome::kOk;
    answer.results = {*error};
  }
  if (result.server) answer.set_server(name_of(result.server));
  answer.set_note(result.problem);
  recorder_.answered(index, std::move(answer));
  return result.fate == Fate::kOk;
}

std::optional<KvAnswer> RecordedStore::ask(Yield& yield, const KvRequest& request) {
  if (meets_large_commands_ && request.revision > 0) return ask_past(yield, request);
  return send(yield, request, request);
}

std::optional<KvAnswer> RecordedStore::ask_past(Yield& yield, const KvRequest& range) {
  KvRequest recorded = range;
  recorded.serializable = true;
  return send(yield, range, recorded);
}

std::optional<KvAnswer> RecordedStore::send(Yield& yield, const KvRequest& request,
                                            const KvRequest& recorded) {
  const std::size_t index =
      recorder_.invoked(process_, Function::kKv, "", {checker::mvcc::to_value(recorded)});
  CallResult result =
      client_.call(yield, method_for(request), to_wire(request), !may_write(request));
  std::optional<KvAnswer> answer;
  if (result.fate == Fate::kOk) answer = from_wire(request.kind, result.message);
  if (result.fate == Fate::kOk && !answer) {
    result.fate = Fate::kUnknown;
    result.problem = "the response is no message of its method";
  }
  record(index, result, {answer ? answer->response : Value()},
         answer ? std::optional(answer->revision) : std::nullopt);
  return answer;
}

void RecordedStore::compact(Yield& yield, std::int64_t revision) {
  const std::size_t index = recorder_.invoked(process_, Function::kCompact, "", {Value(revision)});
  pb::CompactionRequest request;
  request.set_revision(revision);
  const CallResult result =
      client_.call(yield, "/etcdserverpb.KV/Compact", request.SerializeAsString(), false);
  record(index, result, {}, parsed<pb::CompactionResponse>(result).header().revision());
}

bool RecordedStore::grant(Yield& yield, std::int64_t lease, std::int64_t ttl_seconds) {
  const std::size_t index =
      recorder_.invoked(process_, Function::kLeaseGrant, "", {Value(lease), Value(ttl_seconds)});
  pb::LeaseGrantRequest request;
  request.set_id(lease);
  request.set_ttl(ttl_seconds);
  const CallResult result =
      client_.call(yield, "/etcdserverpb.Lease/LeaseGrant", request.SerializeAsString(), false);
  const auto response = parsed<pb::LeaseGrantResponse>(result);
  return record(index, result, {Value(response.id()), Value(response.ttl())},
                response.header().revision());
}

bool RecordedStore::keep_alive(Yield& yield, std::int64_t lease) {
  const std::size_t index =
      recorder_.invoked(process_, Function::kLeaseKeepAlive, "", {Value(lease)});
  pb::LeaseKeepAliveRequest request;
  request.set_id(lease);
  const CallResult result =
      client_.call(yield, "/etcdserverpb.Lease/LeaseKeepAlive", request.SerializeAsString(), true);
  const auto response = parsed<pb::LeaseKeepAliveResponse>(result);
  record(index, result, {Value(response.ttl())}, response.header().revision());
  return result.fate != Fate::kOk || response.ttl() > 0;
}

void RecordedStore::revoke(Yield& yield, std::int64_t lease) {
  const std::size_t index = recorder_.invoked(process_, Function::kLeaseRevoke, "", {Value(lease)});
  pb::LeaseRevokeRequest request;
  request.set_id(lease);
  const CallResult result =
      client_.call(yield, "/etcdserverpb.Lease/LeaseRevoke", request.SerializeAsString(), false);
  record(index, result, {}, parsed<pb::LeaseRevokeResponse>(result).header().revision());
}

void RecordedStore::read_states(Yield& yield) {
  KvRequest all{.kind = RequestKind::kRange, .serializable = true, .keys = {kZero, kZero}};
  for (const client::Server& server : client_.servers()) {
    const std::size_t index = recorder_.invoked(process_, Function::kState, "", {});
    const CallResult result = client_.call_at(yield, server, method_for(all), to_wire(all));
    const auto answer =
        result.fate == Fate::kOk ? from_wire(all.kind, result.message) : std::nullopt;
    if (!answer) {
      record(index, {.problem = result.problem, .server = server.node}, {}, std::nullopt);
      continue;
    }
    const Value& kvs = answer->response.list()[1];
    record(index, result, {Value(Value::List{Value("state"), Value(answer->revision), kvs})},
           std::nullopt);
  }
}

}  // namespace plumbline::scenarios
