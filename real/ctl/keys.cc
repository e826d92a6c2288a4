#include "real/ctl/keys.h"

#include <algorithm>

#include "nodes/client/kv_client.h"
#include "real/ctl/partitions.h"
#include "real/ctl/ring.h"

namespace plumbline::ctl {
namespace {

// A server that is down refuses at once; one that hangs delays a command by this.
constexpr Duration kPatience = milliseconds(200);
constexpr Duration kWritePatience = seconds(2);

// Why the store could not do it in time, by the last answer that a server gave.
Answer not_served(const client::Outcome& outcome) {
  switch (outcome.result) {
    case wire::ClientReply::NO_SPACE:
      return {Outcome::kRefused, "the leader's disk is full; free space there, or use transfer"};
    case wire::ClientReply::NOT_LEADER: return {Outcome::kUnreachable, kNoLeader};
    case wire::ClientReply::UNSPECIFIED:
      return {Outcome::kUnreachable, "no server answered in time"};
    default:
      return {Outcome::kUnreachable, "the store could not take the request in time: " +
                                         wire::ClientReply::Result_Name(outcome.result)};
  }
}

Answer answer_of(const client::Outcome& outcome) {
  if (outcome.fate == client::Fate::kUnknown) {
    return {Outcome::kUnknown,
            "the request was sent and its answer was lost: it may have taken effect, or may yet"};
  }
  if (outcome.fate == client::Fate::kOk) {
    return {Outcome::kDone, {}, outcome.revision.value, outcome.value};
  }
  if (outcome.mismatch) {
    return {Outcome::kRefused, "the key has another value", outcome.revision.value, outcome.value};
  }
  if (outcome.result == wire::ClientReply::INVALID) return {Outcome::kRefused, outcome.detail};
  return not_served(outcome);
}

enum class Kind { kRead, kWrite };

// `call_partitions` does the same on a partitioned store.
template <class Call, class CallPartitions>
Answer ask(Session& session, Kind kind, Call call, CallPartitions call_partitions) {
  Answer answer;
  session.run([&](Yield& yield) {
    const auto servers = kind == Kind::kRead ? session.ask_all(yield, kPatience)
                                             : session.wait_for_leader(yield, kPatience);
    client::Options options;
    options.token = session.token();
    options.servers = reachable(servers);
    if (options.servers.empty()) {
      answer = {Outcome::kUnreachable, "no server can be reached: " + why_unreachable(servers)};
      return;
    }
    if (is_partitioned(servers)) {
      const Duration patience = kind == Kind::kRead ? kPatience : session.deadline() - Instant();
      PartitionedKeys store(session, yield, servers, patience);
      answer = call_partitions(store);
      return;
    }
    if (std::ranges::any_of(servers, is_of_controller)) {
      answer = {Outcome::kUsage, kNeedsNamespace};
      return;
    }
    // Sent at the end of its time, a write would have no known outcome.
    if (kind == Kind::kWrite && !has_leader(servers)) {
      answer = {Outcome::kUnreachable, why_no_leader(servers)};
      return;
    }
    // A read is repeated at another server when the first one is silent. So is a write to an MVCC
    // store, in a session (R-etcd-23). Other writes wait for their answer as long as they may.
    options.session = options.forgets_session =
        std::ranges::any_of(servers, [](const ServerStatus& server) {
          return server.status && server.status->store() == "mvcc";
        });
    if (kind == Kind::kWrite) {
      options.attempt_timeout = options.session ? kWritePatience : session.deadline() - Instant();
    }
    client::KvClient store(session.world(), std::move(options));
    answer = answer_of(call(store, yield));
  });
  return answer;
}

}  // namespace

Answer get(Session& session, const Bytes& key, bool stale) {
  if (session.speaks_http()) return ring::get(session, key, stale);
  const auto consistency =
      stale ? client::Consistency::kSerializable : client::Consistency::kLinearizable;
  Answer answer = ask(
      session, Kind::kRead,
      [&](client::KvClient& store, Yield& yield) {
        return store.get(yield, key, session.deadline(), consistency);
      },
      [&](PartitionedKeys& store) {
        return stale ? Answer{Outcome::kRefused, "a partitioned store has no stale reads"}
                     : store.get(key);
      });
  if (answer.outcome == Outcome::kDone && !answer.value) {
    answer.outcome = Outcome::kAbsent;
    answer.message = "the key has no value";
  }
  return answer;
}

Answer put(Session& session, const Bytes& key, const Bytes& value) {
  if (session.speaks_http()) return ring::put(session, key, value);
  return ask(
      session, Kind::kWrite,
      [&](client::KvClient& store, Yield& yield) {
        return store.put(yield, key, value, session.deadline());
      },
      [&](PartitionedKeys& store) { return store.put(key, value); });
}

Answer remove(Session& session, const Bytes& key) {
  if (session.speaks_http()) return ring::remove(session, key);
  return ask(
      session, Kind::kWrite,
      [&](client::KvClient& store, Yield& yield) {
        return store.remove(yield, key, session.deadline());
      },
      [&](PartitionedKeys& store) { return store.remove(key); });
}

Answer compare_and_swap(Session& session, const Bytes& key, const std::optional<Bytes>& expected,
                        const Bytes& value) {
  if (session.speaks_http()) return {Outcome::kUsage, "a hash ring cannot compare and swap"};
  return ask(
      session, Kind::kWrite,
      [&](client::KvClient& store, Yield& yield) {
        return store.compare_and_swap(yield, key, expected, value, session.deadline());
      },
      [&](PartitionedKeys& store) { return store.compare_and_swap(key, expected, value); });
}

}  // namespace plumbline::ctl
