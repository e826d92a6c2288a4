#include "nodes/client/channel.h"

#include <algorithm>
#include <array>

#include "network/wire/frame.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::client {
namespace {

const char* kind_of_call(const wire::ClientRequest& request) {
  if (request.command().kind() == wire::Command::OPEN_SESSION) return "open-session-command";
  if (request.has_command())
    return request.command().session() != 0 ? "session-command" : "command";
  if (request.has_change()) return "change-members";
  if (request.has_transfer()) return "transfer-leadership";
  return request.has_get() ? "get" : "status";
}

marks::Answer class_of(const wire::ClientReply& reply) {
  using Reply = wire::ClientReply;
  switch (reply.result()) {
    case Reply::OK:
    case Reply::MISMATCH: return marks::Answer::kServed;
    case Reply::INVALID:
    case Reply::SESSION_UNKNOWN:
    case Reply::MEMBERS_DIFFER: return marks::Answer::kDeclined;
    default: break;
  }
  const bool redirects = reply.result() == Reply::NOT_LEADER && reply.leader() != 0;
  return redirects ? marks::Answer::kNone : marks::Answer::kFailed;
}

// One result can stand for several reasons.
std::vector<Why> reasons_of(wire::ClientReply::Result result) {
  using Reply = wire::ClientReply;
  switch (result) {
    case Reply::NOT_LEADER:
    case Reply::NOT_COMMITTED:
    case Reply::TRANSFERRING: return {why::kNoLeader};
    case Reply::NOT_READY: return {why::kNoLeader, why::kMembersChanging};
    case Reply::NOT_CAUGHT_UP: return {why::kNoLeader, why::kLaggard};
    case Reply::CHANGE_PENDING: return {why::kMembersChanging};
    case Reply::OVERLOADED: return {why::kBacklog};
    case Reply::NO_SPACE: return {why::kDiskFull};
    case Reply::UNKNOWN: return {why::kUnknownOutcome};
    case Reply::SESSION_UNKNOWN: return {why::kByModel};
    default: return {};
  }
}

}  // namespace

void mark_request(const void* handle, const Server& server, const wire::ClientRequest& request) {
  marks::begin_request(handle, server.address.host, kind_of_call(request));
}

void mark_reply(const void* handle, const wire::ClientReply& reply) {
  if (!marks::are_read()) return;
  std::string answer = wire::ClientReply::Result_Name(reply.result());
  if (!reply.detail().empty()) answer += ": " + reply.detail();
  for (const Why why : reasons_of(reply.result())) marks::give_reason(handle, why);
  marks::end_request(handle, class_of(reply), answer);
}

std::optional<std::size_t> leader_in(const wire::ClientReply& reply,
                                     const std::vector<Server>& servers) {
  const auto leader = std::ranges::find(servers, NodeId(reply.leader()), &Server::node);
  if (reply.leader() == 0 || leader == servers.end()) return std::nullopt;
  return static_cast<std::size_t>(leader - servers.begin());
}

Channel::Channel(World& world, Server server) : world_(world), server_(std::move(server)) {}

Channel::~Channel() { drop(); }

void Channel::drop() {
  if (worker_) world_.tasks.cancel(worker_);
  worker_ = {};
  state_ = nullptr;
}

// Connecting and reading happen in a fiber of their own, so that the caller's deadline holds
// whatever they wait for.
bool Channel::connect(Yield& yield, Instant deadline) {
  drop();
  state_ = std::make_shared<State>();
  worker_ = world_.tasks.spawn(
      "replies", [state = state_, &streams = world_.streams, address = server_.address](Yield& y) {
        auto stream = streams.connect(y, address);
        if (stream) state->stream = std::move(*stream);
        if (!stream) state->problem = stream.error().detail;
        state->broken = !stream;
        state->changed.set();
        if (stream) read_replies(y, state);
      });
  while (!state_->broken && state_->stream == nullptr) {
    if (!state_->changed.wait_until(yield, world_.tasks, deadline)) return false;
    state_->changed.clear();
  }
  return !state_->broken;
}

void Channel::read_replies(Yield& yield, const std::shared_ptr<State>& state) {
  wire::FrameReader frames;
  std::array<char, 4096> chunk;
  while (!state->broken) {
    const Result<std::size_t> got = state->stream->read(yield, chunk);
    state->broken = !got || *got == 0;
    if (!state->broken) frames.feed({chunk.data(), *got});
    while (!state->broken) {
      const Result<std::optional<Bytes>> payload = frames.next();
      state->broken = !payload;
      if (!payload || !payload->has_value()) break;
      wire::ClientReply reply;
      state->broken = !reply.ParseFromString(**payload) || reply.version() != 1;
      // An answer to an earlier request, whose caller gave up, is not an answer to this one.
      if (!state->broken && reply.id() == state->awaited) state->reply = std::move(reply);
    }
    state->changed.set();
  }
}

// A server that does not read would hold up a long request for ever: when time is up, the stream
// breaks, and with it the wait.
void Channel::write(Yield& yield, const Bytes& bytes, Instant deadline) {
  const TimerId limit =
      world_.tasks.call_at(deadline, [state = state_] { state->stream->reset(); });
  if (!state_->stream->write(yield, bytes)) state_->broken = true;
  world_.tasks.cancel_timer(limit);
}

Attempt Channel::call(Yield& yield, const wire::ClientRequest& request, Instant deadline,
                      Instant connect_by) {
  mark_request(this, server_, request);
  if (!healthy() && !connect(yield, std::min(deadline, connect_by))) {
    marks::give_reason(this, why::kUnreachable);
    marks::end_request(
        this, marks::Answer::kFailed,
        state_->broken ? "no connection" : because(why::kLate, "no connection in time"));
    Attempt attempt{.result = Attempt::Result::kNotSent, .problem = std::move(state_->problem)};
    drop();
    return attempt;
  }
  const std::shared_ptr<State> state = state_;
  state->changed.clear();
  state->awaited = request.id();
  marks::name_call(server_.address.host, kind_of_call(request));
  write(yield, wire::frame(request.SerializeAsString()), deadline);
  for (;;) {
    if (state->reply) {
      Attempt attempt{.result = Attempt::Result::kReplied, .reply = std::move(*state->reply)};
      state->reply.reset();
      if (marks::loses_answer(yield, kind_of_call(request))) break;
      mark_reply(this, attempt.reply);
      return attempt;
    }
    if (state->broken || !state->changed.wait_until(yield, world_.tasks, deadline)) break;
    state->changed.clear();
  }
  marks::give_reason(this, state->broken ? why::kDisconnected : why::kLate);
  marks::end_request(this, marks::Answer::kFailed,
                     state->broken ? "the connection has broken" : "no answer in time");
  drop();
  return {.result = Attempt::Result::kSilent, .reply = {}};
}

}  // namespace plumbline::client
