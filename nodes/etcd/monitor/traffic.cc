#include "nodes/etcd/monitor/traffic.h"

#include <functional>
#include <string_view>
#include <utility>

#include "nodes/world/certified_stream.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::etcd {
namespace {

constexpr std::array kNamesOfCodes = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

const char* shape_of_method(std::string_view method) {
  if (method == "/etcdserverpb.Watch/Watch" || method.ends_with("/LeaseKeepAlive")) {
    return "bidi_stream";
  }
  for (const char* const name : {"/Snapshot", "/RangeStream", "/Observe", "/Watch"}) {
    if (method.ends_with(name)) return "server_stream";
  }
  return "unary";
}

// Of "/package.Service/Method".
std::string labels_of_method(const std::string& method) {
  const std::size_t slash = method.rfind('/');
  return "grpc_method=\"" + method.substr(slash + 1) + "\",grpc_service=\"" +
         method.substr(1, slash - 1) + "\",grpc_type=\"" + shape_of_method(method) + '"';
}

}  // namespace

class Traffic::CountedStream final : public CertifiedStream, public KnowsOrigin {
 public:
  CountedStream(std::unique_ptr<Stream> inner, std::shared_ptr<Connections> counts)
      : inner_(std::move(inner)), counts_(std::move(counts)) {
    ++counts_->open;
  }
  ~CountedStream() override { --counts_->open; }

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    Result<std::size_t> size = inner_->read(yield, into);
    if (size) counts_->received_bytes += *size;
    return size;
  }
  Status write(Yield& yield, BytesView bytes) override {
    counts_->sent_bytes += bytes.size();
    return inner_->write(yield, bytes);
  }
  void finish_writing() override { inner_->finish_writing(); }
  void reset() override { inner_->reset(); }
  std::string peer_name() const override { return peer_name_of(*inner_); }
  StreamOrigin origin() const override { return origin_of(*inner_); }

 private:
  std::unique_ptr<Stream> inner_;
  std::shared_ptr<Connections> counts_;
};

Traffic::Traffic(const Clock& clock, http2::Server& server) {
  server.wrap([this, &clock](Yield& /*yield*/, http2::ServerCall& call,
                             const std::function<http2::GrpcStatus()>& next) {
    Calls& calls = calls_[call.method()];
    ++calls.started;
    const Instant began = clock.now();
    http2::GrpcStatus status = next();
    const Instant now = clock.now();
    http2::GrpcCode code = status.code;
    if (call.over()) {
      code =
          now < call.deadline() ? http2::GrpcCode::kCancelled : http2::GrpcCode::kDeadlineExceeded;
    }
    ++calls.ended.at(static_cast<std::size_t>(code));
    calls.times.add(now - began);
    return status;
  });
}

std::unique_ptr<Stream> Traffic::count(std::unique_ptr<Stream> stream, std::size_t received) {
  connections_->received_bytes += received;
  return std::make_unique<CountedStream>(std::move(stream), connections_);
}

std::uint64_t Traffic::failed_writes() const {
  using enum http2::GrpcCode;
  std::uint64_t failed = 0;
  for (const char* const name : {"KV/Put", "KV/DeleteRange", "KV/Txn", "KV/Compact",
                                 "Lease/LeaseGrant", "Lease/LeaseRevoke"}) {
    const auto calls = calls_.find(std::string("/etcdserverpb.") + name);
    if (calls == calls_.end()) continue;
    for (const http2::GrpcCode code : {kUnavailable, kResourceExhausted, kDeadlineExceeded}) {
      failed += calls->second.ended.at(static_cast<std::size_t>(code));
    }
  }
  return failed;
}

void Traffic::report(MetricsText& text) const {
  text.gauge("plumbline_client_connections", "Open connections for gRPC and HTTP.")
      .add(connections_->open);
  text.counter("etcd_network_client_grpc_received_bytes_total", "Bytes from these connections.")
      .add(connections_->received_bytes);
  text.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes to these connections.")
      .add(connections_->sent_bytes);
  text.counter("etcd_server_proposals_failed_total",
               "Writes that failed for lack of a leader, of time or of space.")
      .add(failed_writes());
  text.counter("grpc_server_started_total", "Calls that have begun.");
  for (const auto& [method, calls] : calls_) text.add(calls.started, labels_of_method(method));
  text.counter("grpc_server_handled_total", "Calls that have ended.");
  for (const auto& [method, calls] : calls_) {
    // Zeros too, because a rate does not show the first value of a series.
    for (std::size_t code = 0; code < kCodes; ++code) {
      text.add(calls.ended[code], "grpc_code=\"" + std::string(kNamesOfCodes[code]) + "\"," +
                                      labels_of_method(method));
    }
  }
  text.histogram("grpc_server_handling_seconds", "Time from the beginning of a call to its end.");
  for (const auto& [method, calls] : calls_) text.add(calls.times, labels_of_method(method));
}

}  // namespace plumbline::etcd
