#include "network/http2/client.h"

#include <algorithm>

#include "network/http2/canceller.h"
#include "network/http2/connection.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

void mark_end(const void* call, const GrpcStatus& status) {
  using enum GrpcCode;
  constexpr GrpcCode kFailures[] = {kUnknown,       kDeadlineExceeded, kResourceExhausted,
                                    kUnimplemented, kInternal,         kUnavailable,
                                    kDataLoss};
  const bool has_failed = std::ranges::count(kFailures, status.code) != 0;
  if (status.code == kUnauthenticated || status.code == kPermissionDenied)
    marks::give_reason(call, why::kDenied);
  if (status.code == kNotFound) marks::give_reason(call, why::kNotFound);
  marks::end_request(call,
                     status.ok()  ? marks::Answer::kServed
                     : has_failed ? marks::Answer::kFailed
                                  : marks::Answer::kDeclined,
                     status.message);
}

}  // namespace

ClientCall::ClientCall(GrpcStatus failure) : Call(nullptr, std::make_shared<State>()) {
  state_->status = std::move(failure);
  state_->over = state_->unprocessed = true;
  state_->messages.close();
  state_->ended.set();
}

ClientCall::~ClientCall() {
  if (state_ == nullptr) return;
  // A stream may be meant to last until its deadline.
  if (over() && state_->status.code != GrpcCode::kDeadlineExceeded)
    mark_end(state_.get(), state_->status);
  marks::end_request(state_.get(), marks::Answer::kNone);
  cancel();
}

void ClientCall::finish_writing() {
  if (over()) return;
  connection_->session().finish(state_->id);
  connection_->update();
}

void ClientCall::cancel() {
  if (over()) return;
  connection_->session().abort(
      state_->id, {GrpcCode::kCancelled, because(why::kByModel, "the caller has cancelled")});
  connection_->update();
}

GrpcStatus ClientCall::wait_for_status(Yield& yield) {
  wait_until_over(yield);
  return state_->status;
}

Client::Client(World& world, Address server, ClientOptions options)
    : world_(world), server_(std::move(server)), options_(options) {}

Client::~Client() {
  if (connecting_) world_.tasks.cancel(connecting_);
  if (connection_ != nullptr) connection_->shut_down();
}

bool Client::waits_for_room() const {
  return connection_ && connection_->session().waits_for_room();
}

std::shared_ptr<Connection> Client::connect(Yield& yield, Instant deadline, std::string& problem) {
  if (connection_ != nullptr && connection_->session().accepts_calls()) return connection_;
  if (attempt_ == nullptr) {
    attempt_ = std::make_shared<Attempt>();
    connecting_ = world_.tasks.spawn("grpc connect", [this, attempt = attempt_](Yield& own) {
      Result<std::unique_ptr<Stream>> stream = world_.streams.connect(own, server_);
      if (stream) {
        attempt->connection = connection_ =
            Connection::open(world_, Session::Side::kClient, options_.limits, std::move(*stream));
      } else {
        attempt->problem = stream.error().message();
      }
      connecting_ = {};
      attempt_ = nullptr;
      attempt->ended.set();
    });
  }
  const std::shared_ptr<Attempt> attempt = attempt_;
  if (!attempt->ended.wait_until(yield, world_.tasks, deadline)) {
    problem = because(why::kLate, "no connection within the call's time limit");
    return nullptr;
  }
  problem = attempt->problem;
  return attempt->connection;
}

ClientCall Client::begin(Yield& yield, const std::string& method, const CallOptions& options) {
  std::string problem;
  std::shared_ptr<Connection> connection;
  marks::begin_request(&problem, server_.host, method);  // until it has a connection
  for (;;) {
    const Instant ask_at =
        options.is_wanted ? world_.clock.now() + kAskIfWantedEvery : Instant::never();
    connection = connect(yield, std::min(ask_at, options.deadline), problem);
    const bool is_connecting = connection == nullptr && attempt_ != nullptr;
    if (!is_connecting || ask_at >= options.deadline || !options.is_wanted()) break;
  }
  if (connection != nullptr && connection->session().accepts_calls()) {
    marks::name_call(server_.host, method);
    marks::end_request(&problem, marks::Answer::kNone, "has a connection");
    ClientCall call(connection->begin(method, server_.host + ":" + std::to_string(server_.port),
                                      options.metadata.empty() ? credentials_ : options.metadata,
                                      options.deadline));
    marks::begin_request(call.state_.get(), server_.host, method);
    return call;
  }
  if (problem.empty()) problem = "the connection has ended";
  because(connection == nullptr ? why::kUnreachable : why::kDisconnected, problem);
  marks::end_request(&problem, marks::Answer::kFailed, problem);
  return ClientCall(GrpcStatus{GrpcCode::kUnavailable, std::move(problem)});
}

Reply Client::call(Yield& yield, const std::string& method, Bytes request,
                   const CallOptions& options) {
  ClientCall call = begin(yield, method, options);
  const Canceller canceller(world_, call, options);
  call.write(yield, std::move(request));
  call.finish_writing();
  std::optional<Bytes> message = call.read(yield);
  Reply reply{.status = call.wait_for_status(yield), .unprocessed = call.unprocessed()};
  if (reply.status.ok() && !message) {
    reply.status = {GrpcCode::kInternal, "the server has answered without a message"};
  }
  mark_end(call.state_.get(), reply.status);
  if (reply.status.ok()) reply.message = std::move(*message);
  reply.room = call.room_of_message();
  return reply;
}

}  // namespace plumbline::http2
