#include "nodes/service/front/traffic.h"

#include <utility>

#include "nodes/fiber/lendable_stream.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::service {
namespace {

bool is_grpc_error(int code) {
  using enum http2::GrpcCode;
  switch (static_cast<http2::GrpcCode>(code)) {
    case kUnknown:
    case kDeadlineExceeded:
    case kResourceExhausted:
    case kInternal:
    case kUnavailable:
    case kDataLoss: return true;
    default: return false;
  }
}

// 501 and 505 answer a request that the server does not know.
bool is_http_error(int status) {
  return status == 429 || (status >= 500 && status != 501 && status != 505);
}

}  // namespace

const Protocol kHttp{"http", [](int status) { return std::to_string(status); }, is_http_error};
const Protocol kGrpc{
    "grpc", [](int code) { return std::string(kNamesOfCodes.at(static_cast<std::size_t>(code))); },
    is_grpc_error};

class Traffic::CountedStream final : public CertifiedStream,
                                     public KnowsOrigin,
                                     public HasLendable {
 public:
  CountedStream(std::unique_ptr<Stream> inner, std::shared_ptr<Connections> counts)
      : inner_(std::move(inner)), counts_(std::move(counts)) {
    ++counts_->open;
    if (LendableStream* const lent = lendable()) {
      lent->count_bypassed = [&all = *counts_](std::size_t received, std::size_t sent) {
        all.received_bytes += received;
        all.sent_bytes += sent;
      };
    }
  }
  ~CountedStream() override { --counts_->open; }

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override {
    Result<std::size_t> size = inner_->read_or_rest(yield, into);
    if (size) counts_->received_bytes += *size;
    return size;
  }
  Status write(Yield& yield, BytesView bytes) override {
    counts_->sent_bytes += bytes.size();
    return inner_->write(yield, bytes);
  }
  void finish_writing() override { inner_->finish_writing(); }
  void reset() override { inner_->reset(); }
  std::string peer_name() const override {
    return certified_ == nullptr ? "" : certified_->peer_name();
  }
  StreamOrigin origin() const override { return origin_of(*inner_); }
  LendableStream* lendable() override { return lendable_of(*inner_); }

 private:
  std::unique_ptr<Stream> inner_;
  // Each request asks for the name, and a cast would take a fiftieth of the loop's time.
  const CertifiedStream* const certified_ = dynamic_cast<const CertifiedStream*>(inner_.get());
  std::shared_ptr<Connections> counts_;
};

void Traffic::count_calls(http2::Server& server) {
  server.wrap([this](Yield& /*yield*/, http2::ServerCall& call,
                     const std::function<http2::GrpcStatus()>& next) {
    Requests& calls = begin(kGrpc, call.method());
    const Instant began = clock_.now();
    return call.when_ended(next(), [this, &calls, began](const http2::ServerCall& ended,
                                                         const http2::GrpcStatus& status) {
      const Instant now = clock_.now();
      http2::GrpcCode code = status.code;
      if (ended.over()) {
        code = now < ended.deadline() ? http2::GrpcCode::kCancelled
                                      : http2::GrpcCode::kDeadlineExceeded;
      }
      calls.end(static_cast<int>(code), now - began);
    });
  });
}

std::unique_ptr<Stream> Traffic::count(std::unique_ptr<Stream> stream, std::size_t received) {
  connections_->received_bytes += received;
  return std::make_unique<CountedStream>(std::move(stream), connections_);
}

Requests& Traffic::begin(const Protocol& protocol, std::string_view method) {
  Counted& counted = protocols_[protocol.name];
  counted.protocol = &protocol;
  auto found = counted.methods.find(method);
  if (found == counted.methods.end()) found = counted.methods.emplace(method, Requests()).first;
  ++found->second.started;
  return found->second;
}

std::uint64_t Traffic::running() const {
  std::uint64_t count = 0;
  for (const auto& [name, counted] : protocols_) {
    for (const auto& [method, requests] : counted.methods) count += requests.running();
  }
  return count;
}

Traffic::Sum Traffic::sum(bool (*is_chosen)(std::string_view)) const {
  Sum sum;
  for (const auto& [name, counted] : protocols_) {
    for (const auto& [method, requests] : counted.methods) {
      if (!is_chosen(method)) continue;
      sum.times.count += requests.times.count;
      sum.times.sum = sum.times.sum + requests.times.sum;
      for (std::size_t i = 0; i < Histogram::kBounds; ++i)
        sum.times.buckets[i] += requests.times.buckets[i];
      for (const auto& [code, count] : requests.ended)
        sum.errors += counted.protocol->is_error(code) ? count : 0;
    }
  }
  return sum;
}

void Traffic::report(MetricsText& text) const {
  text.gauge("plumbline_client_connections", "Open connections of clients.")
      .add(connections_->open);
  text.counter("plumbline_client_received_bytes_total", "Bytes from clients.")
      .add(connections_->received_bytes);
  text.counter("plumbline_client_sent_bytes_total", "Bytes to clients.")
      .add(connections_->sent_bytes);
  text.gauge("plumbline_requests_in_flight", "Requests that have not ended.").add(running());
  const auto for_each_method = [this](const auto& add) {
    for (const auto& [name, counted] : protocols_) {
      for (const auto& [method, requests] : counted.methods)
        add(*counted.protocol, requests, label("protocol", name) + "," + label("method", method));
    }
  };
  text.counter("plumbline_requests_total", "Requests that have ended.");
  for_each_method(
      [&](const Protocol& protocol, const Requests& requests, const std::string& labels) {
        for (const auto& [code, count] : requests.ended)
          text.add(count, labels + "," + label("code", protocol.name_of(code)));
      });
  text.counter("plumbline_request_errors_total", "Requests that the store could not serve.");
  for_each_method(
      [&](const Protocol& protocol, const Requests& requests, const std::string& labels) {
        std::uint64_t errors = 0;
        for (const auto& [code, count] : requests.ended)
          errors += protocol.is_error(code) ? count : 0;
        text.add(errors, labels);
      });
  text.histogram("plumbline_request_duration_seconds", "Time from a request to its answer.");
  for_each_method([&](const Protocol&, const Requests& requests, const std::string& labels) {
    text.add(requests.times, labels);
  });
}

}  // namespace plumbline::service
