#include <memory>
#include <utility>

#include "nodes/client/kv_client.h"
#include "real/plumbctl/keys.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kWritePatience = seconds(2);

// Why the store could not do it in time, by the last answer that a server gave.
Answer not_served(const client::Outcome& outcome) {
  switch (outcome.result) {
    case wire::ClientReply::NO_SPACE:
      return {Outcome::kRefused, outcome.detail.empty()
                                     ? "a disk is full, on the leader or on a follower that it "
                                       "needs; see `plumbctl status`"
                                     : "a disk is full: " + outcome.detail};
    case wire::ClientReply::NOT_LEADER:
      return {Outcome::kUnreachable, std::string(kNoLeader) + "; see `plumbctl status`"};
    case wire::ClientReply::UNSPECIFIED:
      return {Outcome::kUnreachable, "no server answered in time"};
    default:
      return {Outcome::kUnreachable, "the store could not take the request in time: " +
                                         wire::ClientReply::Result_Name(outcome.result)};
  }
}

Answer answer_of(const client::Outcome& outcome) {
  if (outcome.fate == client::Fate::kUnknown) {
    return {Outcome::kUnknown, kAnswerLost};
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

class ReplicaKeys final : public Keys {
 public:
  ReplicaKeys(Session& session, client::Options options)
      : session_(session), client_(session.world(), std::move(options)) {}

  Answer get(const Bytes& key, bool stale) override {
    const auto consistency =
        stale ? client::Consistency::kSerializable : client::Consistency::kLinearizable;
    return ask(
        [&](Yield& yield) { return client_.get(yield, key, session_.deadline(), consistency); });
  }
  Answer put(const Bytes& key, const Bytes& value) override {
    return ask([&](Yield& yield) { return client_.put(yield, key, value, session_.deadline()); });
  }
  Answer remove(const Bytes& key) override {
    return ask([&](Yield& yield) { return client_.remove(yield, key, session_.deadline()); });
  }
  Answer compare_and_swap(const Bytes& key, const std::optional<Bytes>& expected,
                          const Bytes& value) override {
    return ask([&](Yield& yield) {
      return client_.compare_and_swap(yield, key, expected, value, session_.deadline());
    });
  }

 private:
  Answer ask(const auto& request) { return answer_of(session_.call(request)); }

  Session& session_;
  client::KvClient client_;
};

std::unique_ptr<Keys> open_replica_keys(const Store& store, bool in_session) {
  client::Options options;
  options.token = store.session.token();
  options.store = store.identity();
  options.servers = reachable(store.servers);
  options.session = options.forgets_session = in_session;
  if (store.need == Need::kLeader) {
    require_leader(store);
    options.attempt_timeout = in_session ? kWritePatience : store.session.deadline() - Instant();
  }
  return std::make_unique<ReplicaKeys>(store.session, std::move(options));
}

}  // namespace

std::unique_ptr<Keys> replica_keys(const Store& store) {
  return open_replica_keys(store, /*in_session=*/false);
}

std::unique_ptr<Keys> replica_keys_in_session(const Store& store) {
  return open_replica_keys(store, /*in_session=*/true);
}

}  // namespace plumbline::ctl
