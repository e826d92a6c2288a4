#include "scenarios/stores/etcd/clients/judged_calls.h"

#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios {
namespace {

using referee::Referee;

http2::GrpcStatus accounts_have_changed() {
  return {http2::GrpcCode::kUnavailable, "the accounts have changed during the call"};
}

void put_token(http2::CallOptions& options, const std::string& token) {
  std::erase_if(options.metadata, [](const auto& one) { return one.first == "token"; });
  if (token.empty()) return;
  options.metadata.emplace_back("token", hash_bytes(token) % 4 == 0 ? "Bearer " + token : token);
}

class JudgedStream final : public StoreStream {
 public:
  JudgedStream(referee::Call call, std::unique_ptr<StoreStream> stream, bool is_watch,
               bool hides_refusals)
      : call_(std::move(call)),
        stream_(std::move(stream)),
        is_watch_(is_watch),
        hides_refusals_(hides_refusals) {}

  void write(Yield& yield, const std::string& message) override {
    call_.sent(message);
    stream_->write(yield, message);
  }

  std::optional<std::string> read(Yield& yield) override {
    if (status_) return std::nullopt;
    std::optional<std::string> message = stream_->read(yield);
    std::string error;
    if (message) {
      call_.received(*message);
      if (is_watch_) error = referee::parse<etcdserverpb::WatchResponse>(*message).cancel_reason();
    } else {
      status_ = stream_->wait_for_status(yield);
      call_.ended(*status_);
      error = status_->message;
    }
    if (!hides_refusals_ || !referee::refusal_in(error)) return message;
    cancel();
    status_ = accounts_have_changed();
    return std::nullopt;
  }

  void cancel() override { stream_->cancel(); }
  http2::GrpcStatus wait_for_status(Yield& /*yield*/) override { return *status_; }

 private:
  referee::Call call_;
  std::unique_ptr<StoreStream> stream_;
  bool is_watch_;
  bool hides_refusals_;
  std::optional<http2::GrpcStatus> status_;
};

}  // namespace

http2::Reply call_judged(Recorder* recorder, NodeId server, const std::string& method,
                         const std::string& request, http2::CallOptions options,
                         const Transmit& transmit) {
  constexpr int kAttempts = 3;
  Referee* const judge = recorder == nullptr ? nullptr : Referee::of(*recorder);
  if (judge == nullptr) return transmit(options);
  const bool is_numbered = http2::find(options.metadata, "client-sequence") != nullptr;
  const auto send = [&](const std::string& token) {
    put_token(options, token);
    referee::Call call(*judge, server, method, token);
    call.sent(request);
    http2::Reply reply = transmit(options);
    // A session may repeat an answer from before the call. The referee judges it in the log.
    if (is_numbered) return reply;
    if (reply.status.ok()) call.received(reply.message);
    call.ended(reply.status);
    return reply;
  };
  if (const std::string* const own = http2::find(options.metadata, "token")) {
    return send(std::string(*own));
  }
  // A session belongs to one user.
  const bool may_draw = !is_numbered && !method.ends_with("/OpenClient");
  const std::uint64_t bits = hash_bytes(request, combine(server.value, judge->ledger().last));
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const bool draws = may_draw && attempt == 0 && bits % 4 != 0;
    http2::Reply reply = send(draws ? judge->draw_token(bits) : judge->root_token());
    if (!referee::refusal_in(reply.status.message)) return reply;
  }
  return {.status = accounts_have_changed()};
}

std::unique_ptr<StoreStream> open_judged_stream(Yield& yield, World& world, Recorder& recorder,
                                                const client::Server& server,
                                                const std::string& method,
                                                http2::CallOptions options, std::uint64_t style,
                                                const std::optional<std::string>& token) {
  Referee* const judge = Referee::of(recorder);
  if (judge == nullptr) return open_stream(yield, world, server.address, method, options, style);
  const bool is_watch = method == "/etcdserverpb.Watch/Watch";
  const std::uint64_t bits = mix(static_cast<std::uint64_t>(recorder.now().ns));
  const std::string used =
      token.value_or(is_watch && bits % 2 == 0 ? judge->draw_token(bits) : judge->root_token());
  put_token(options, used);
  referee::Call call(*judge, server.node, method, used);
  auto stream = open_stream(yield, world, server.address, method, options, style);
  return std::make_unique<JudgedStream>(std::move(call), std::move(stream), is_watch, !token);
}

http2::Metadata as_root(Recorder& recorder) {
  Referee* const judge = Referee::of(recorder);
  const std::string token = judge == nullptr ? "" : judge->root_token();
  return token.empty() ? http2::Metadata() : http2::Metadata{{"token", token}};
}

}  // namespace plumbline::scenarios
