#include "nodes/client/kv_client.h"

#include "network/wire/frame.h"
#include "nodes/base/retry.h"

namespace plumbline::client {
namespace {

constexpr std::size_t kRequestIdBytes = 11;  // at most: the field's tag and the longest number

Outcome unknown(std::string detail) {
  Outcome outcome;
  outcome.fate = Fate::kUnknown;
  outcome.detail = std::move(detail);
  return outcome;
}

Outcome failed(std::string detail) {
  Outcome outcome;
  outcome.fate = Fate::kFailed;
  outcome.detail = std::move(detail);
  return outcome;
}

// A reply that ends the operation, whatever was tried before.
Outcome final_outcome(const wire::ClientReply& reply, NodeId server) {
  Outcome outcome;
  outcome.server = server;
  outcome.revision = Revision(reply.revision());
  if (reply.has_value()) outcome.value = reply.value();
  outcome.mismatch = reply.result() == wire::ClientReply::MISMATCH;
  outcome.fate = reply.result() == wire::ClientReply::OK ? Fate::kOk : Fate::kFailed;
  outcome.detail = reply.detail();
  outcome.result = reply.result();
  return outcome;
}

// Another server would only send the client back, and a new connection would add to the load.
bool is_from_busy_leader(const Attempt& attempt, const Server& server) {
  return attempt.result == Attempt::Result::kReplied &&
         attempt.reply.result() == wire::ClientReply::OVERLOADED &&
         NodeId(attempt.reply.leader()) == server.node;
}

Retry::Verdict verdict_on(const Attempt& attempt) {
  if (attempt.result == Attempt::Result::kNotSent) return Retry::kFailed;
  if (attempt.result == Attempt::Result::kSilent) return Retry::kUnknown;
  switch (attempt.reply.result()) {
    case wire::ClientReply::OK:
    case wire::ClientReply::MISMATCH: return Retry::kAnswered;
    case wire::ClientReply::INVALID:
    case wire::ClientReply::SESSION_UNKNOWN: return Retry::kRefused;
    case wire::ClientReply::NOT_LEADER:
    case wire::ClientReply::NOT_COMMITTED:
    case wire::ClientReply::OVERLOADED:
    case wire::ClientReply::TRANSFERRING:
    case wire::ClientReply::NOT_READY:
    case wire::ClientReply::NO_SPACE: return Retry::kFailed;
    default: return Retry::kUnknown;
  }
}

constexpr char kNoSession[] = "no session was opened before the deadline";

wire::Command command_of(wire::Command::Kind kind, const Bytes& key, const Bytes& value) {
  wire::Command command;
  command.set_version(1);
  command.set_kind(kind);
  command.set_key(key);
  command.set_value(value);
  return command;
}

}  // namespace

KvClient::KvClient(World& world, Options options)
    : world_(world), options_(std::move(options)), session_file_(world.disk, options_.name) {
  PLUMB_ASSERT(!options_.servers.empty());
  // Nothing is decided twice, so this stops a second client of the same name.
  current_ =
      world_.random.below(Key("client.first_server", options_.name), options_.servers.size());
}

KvClient::~KvClient() = default;

Outcome KvClient::get(Yield& yield, const Bytes& key, Instant deadline, Consistency consistency) {
  wire::ClientRequest request;
  request.mutable_get()->set_key(key);
  request.mutable_get()->set_serializable(consistency == Consistency::kSerializable);
  return attempt_until(yield, std::move(request), /*may_repeat=*/true, deadline);
}

Outcome KvClient::put(Yield& yield, const Bytes& key, const Bytes& value, Instant deadline) {
  return mutate(yield, command_of(wire::Command::PUT, key, value), deadline);
}

Outcome KvClient::remove(Yield& yield, const Bytes& key, Instant deadline) {
  return mutate(yield, command_of(wire::Command::DELETE, key, {}), deadline);
}

Outcome KvClient::append(Yield& yield, const Bytes& key, const Bytes& value, Instant deadline) {
  return mutate(yield, command_of(wire::Command::APPEND, key, value), deadline);
}

Outcome KvClient::compare_and_swap(Yield& yield, const Bytes& key,
                                   const std::optional<Bytes>& expected, const Bytes& value,
                                   Instant deadline) {
  wire::Command command = command_of(wire::Command::COMPARE_AND_SWAP, key, value);
  if (expected) command.set_expected(*expected);
  return mutate(yield, std::move(command), deadline);
}

Outcome KvClient::mutate(Yield& yield, wire::Command command, Instant deadline) {
  if (options_.session) {
    if (std::optional<Outcome> failure = ensure_session(yield, deadline)) return *failure;
    command.set_session(session_.id.value);
    command.set_sequence(session_.next.value);
    // One operation at a time: everything before this one is finished, as far as this client will
    // ever know.
    command.set_first_unfinished(session_.next.value);
    session_.next = session_.next.next();
  }
  wire::ClientRequest request;
  *request.mutable_command() = std::move(command);
  return attempt_until(yield, std::move(request), /*may_repeat=*/options_.session, deadline);
}

// Numbers are reserved on disk before they are used: after a restart no number is used twice, for a
// number used twice would be answered with the first command's answer (thesis 6.3).
std::optional<Outcome> KvClient::ensure_session(Yield& yield, Instant deadline) {
  if (!session_loaded_ && !options_.forgets_session) session_ = session_file_.load(yield);
  session_loaded_ = true;
  if (!session_.id) {
    wire::ClientRequest request;
    *request.mutable_command() = command_of(wire::Command::OPEN_SESSION, {}, {});
    // Repeating it is harmless: a session that nobody uses is dropped one day.
    Outcome opening = attempt_until(yield, std::move(request), /*may_repeat=*/true, deadline);
    if (opening.result == wire::ClientReply::INVALID) return opening;
    if (!opened_) {
      Outcome failure = failed(kNoSession);
      failure.result = opening.result;
      return failure;
    }
    session_ = {.id = opened_, .next = Sequence(1), .reserved_to = Sequence(1)};
    opened_ = {};
  }
  const bool has_number = options_.forgets_session || session_.next < session_.reserved_to ||
                          session_file_.reserve(yield, session_);
  return has_number ? std::nullopt : std::optional(failed(kNoSession));
}

void KvClient::forget_session() {
  session_ = {};
  session_loaded_ = true;
}

void KvClient::follow_store(const wire::ClientRequest& request, Attempt& attempt) {
  if (attempt.result != Attempt::Result::kReplied) return pin_.note_silence(current_);
  wire::ClientReply& reply = attempt.reply;
  if (pin_.receive(current_, reply.store(), reply.is_on_purpose())) {
    if (reply.result() == wire::ClientReply::OK && !request.get().serializable())
      pin_.note_service();
  } else if (pin_.store() == 0) {
    // In the next store, the number of the session may belong to another client.
    forget_session();
    if (request.command().session() != 0) reply.set_result(wire::ClientReply::SESSION_UNKNOWN);
  }
}

Outcome KvClient::attempt_until(Yield& yield, wire::ClientRequest request, bool may_repeat,
                                Instant deadline) {
  request.set_version(1);
  request.set_group(options_.group.value);
  request.set_token(options_.token);
  const std::size_t bytes = request.ByteSizeLong() + kRequestIdBytes;
  if (bytes > wire::kFrameBytesMax) {
    Outcome outcome = failed("the request has " + std::to_string(bytes) + " bytes; the limit is " +
                             std::to_string(wire::kFrameBytesMax));
    outcome.result = wire::ClientReply::INVALID;
    return outcome;
  }
  const Retry retry{.server = current_,
                    .servers = options_.servers.size(),
                    .may_repeat = may_repeat,
                    .deadline = deadline,
                    .patience = options_.attempt_timeout,
                    .patience_grows = true,
                    .pause = Retry::always(options_.pause_between_attempts),
                    .waits_for_deadline = true};
  wire::ClientReply last;
  const Retry::Verdict ended = retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
    request.set_id(next_request_++);
    if (channel_ == nullptr)
      channel_ = std::make_unique<Channel>(world_, options_.servers[current_]);
    request.set_store(pin_.required_at(current_));
    route_.prepare(request, limit - world_.clock.now());
    Attempt attempt = channel_->call(yield, request, limit);
    follow_store(request, attempt);
    const Retry::Verdict verdict = verdict_on(attempt);
    if (is_from_busy_leader(attempt, channel_->server())) {
      last = std::move(attempt.reply);
      return {verdict, current_, /*is_overloaded=*/true};
    }
    std::optional<std::size_t> hint;
    if (verdict == Retry::kFailed)
      hint = route_.follow_failure(attempt, options_.servers, current_);
    if (attempt.result == Attempt::Result::kReplied) last = std::move(attempt.reply);
    // A silent server may stay so. The next request avoids it, even if this one is not repeated.
    const bool leaves = verdict == Retry::kFailed || attempt.result == Attempt::Result::kSilent ||
                        (verdict == Retry::kUnknown && may_repeat);
    if (!leaves) return {verdict, current_};
    channel_ = nullptr;
    return {verdict, hint};
  });
  if (last.result() == wire::ClientReply::SESSION_UNKNOWN) {
    forget_session();
    return unknown("the server has dropped this session, so the outcome is unknown");
  }
  const bool is_invalid = last.result() == wire::ClientReply::INVALID;
  if (ended == Retry::kUnknown && !request.has_get()) {
    if (is_invalid) return unknown(last.detail());
    return unknown(may_repeat ? "no reply before the deadline, so the outcome is unknown"
                              : "the request was sent, but no reply says whether it took effect");
  }
  if (ended == Retry::kAnswered) opened_ = SessionId(last.session());
  if (ended == Retry::kAnswered || is_invalid) return final_outcome(last, channel_->server().node);
  Outcome outcome = failed("no server accepted the request before the deadline");
  outcome.result = last.result();
  return outcome;
}

}  // namespace plumbline::client
