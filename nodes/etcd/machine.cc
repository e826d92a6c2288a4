#include "nodes/etcd/machine.h"

#include <utility>

#include "nodes/base/hash.h"
#include "nodes/etcd/lease_requests.h"
#include "nodes/etcd/map_commands.h"
#include "nodes/etcd/requests.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/map_machine.h"

namespace plumbline::etcd {
namespace {

const Error kForeignCommand{Errc::kInvalid,
                            "no command of an MVCC store, or one of a later version"};

std::uint64_t hash_of(const machine::Answer& answer) {
  std::uint64_t hash = combine(static_cast<std::uint64_t>(answer.outcome), answer.revision.value);
  hash = combine(hash, answer.session.value);
  return answer.value ? combine(hash, hash_bytes(*answer.value)) : hash;
}

}  // namespace

Status Machine::end_batch(Yield& yield, LogIndex applied) {
  if (Status saved = save_batch(yield, applied); !saved) return saved;
  for (LiveState::Change& change : std::exchange(changes_, {})) live_->follow(std::move(change));
  return {};
}

void Machine::begin() {
  if (live_ != nullptr) live_->begin(store(), std::exchange(leases_, {}));
}

void Machine::restore_caches() {
  members_ = Members(backend());
  leases_ = store().leases();
}

std::optional<std::string> Machine::refusal(BytesView command) const {
  const std::optional<Request> request = decode(command);
  if (!request) return kForeignCommand.detail;
  if (request->method == Method::kMapCommand) return replica::refusal_of_command(request->message);
  if (Members::is_changed_by(request->method)) {
    return Members::decode(request->message) ? std::nullopt : std::optional(kForeignCommand.detail);
  }
  const Review reviewed = review(*request);
  return reviewed.refusal ? std::optional(reviewed.refusal->message) : std::nullopt;
}

Result<machine::Answer> Machine::apply(Yield& yield, LogIndex index, BytesView command) {
  const std::optional<Request> request = decode(command);
  if (!request) return kForeignCommand;
  const Revision before = revision();
  sessions().expire(index);
  Result<machine::Answer> answer = kForeignCommand;
  if (Members::is_changed_by(request->method)) {
    if (auto published = publish(*request)) answer = std::move(*published);
  } else if (request->method != Method::kMapCommand) {
    const Status done = change(yield, [&](mvcc::Store& store) {
      auto executed = etcd::execute(store, *request);
      if (executed) answer = std::move(*executed);
    });
    if (!done) return done.error();
  } else if (const auto decoded = replica::decode_command(request->message)) {
    answer = execute(yield, index, *decoded);
  }
  if (!answer) return answer;
  set_digest(combine(combine(combine(digest(), index.value), store().digest()), hash_of(*answer)));
  if (live_ == nullptr) return answer;
  const std::vector<LeaseId> leases = leases_changed_by(*request, *answer);
  const bool is_watched = live_->watches.has_watchers();
  LiveState::Change change;
  const Status read = attempt(yield, [&] {
    change = LiveState::read_change(store(), backend(), before, leases, is_watched);
  });
  if (!read) return read.error();
  changes_.push_back(std::move(change));
  return answer;
}

Result<machine::Answer> Machine::execute(Yield& yield, LogIndex index,
                                         const replica::Command& command) {
  if (command.kind == replica::CommandKind::kOpenSession) {
    return machine::Answer{.revision = revision(),
                           .session = sessions().open(index, command.idle_entries)};
  }
  Status done;
  const auto mutate = [&] {
    machine::Answer answer;
    done = change(yield, [&](mvcc::Store& store) { answer = etcd::execute(store, command); });
    return answer;
  };
  std::optional<machine::Answer> answer;
  if (command.session) {
    const machine::Attempt attempt{command.session, command.sequence, command.first_unfinished};
    answer = sessions().answer_once(index, attempt, mutate);
  } else {
    answer = mutate();
  }
  if (!done) return done.error();
  if (answer) return std::move(*answer);
  return machine::Answer{.outcome = machine::Outcome::kSessionUnknown, .revision = revision()};
}

machine::Answer Machine::answer_read(mvcc::Store& store, BytesView request) {
  const std::optional<Request> read = decode(request);
  PLUMB_ASSERT(read);
  if (read->method == Method::kMapRead) return get(store, read->message);
  std::optional<machine::Answer> answer = etcd::execute(store, *read);
  PLUMB_ASSERT(answer);
  return std::move(*answer);
}

std::optional<machine::Answer> Machine::publish(const Request& request) {
  auto member = Members::decode(request.message);
  if (!member) return std::nullopt;
  members_.publish(request.method, std::move(*member), backend());
  return machine::Answer{.revision = revision(), .value = Bytes(request.message)};
}

}  // namespace plumbline::etcd
