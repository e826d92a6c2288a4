#include "nodes/etcd/monitor/traffic.h"

#include <string>
#include <string_view>

namespace plumbline::etcd {
namespace {

const char* shape_of_method(std::string_view method) {
  if (method == "/etcdserverpb.Watch/Watch" || method.ends_with("/LeaseKeepAlive") ||
      method.ends_with("/ServerReflectionInfo")) {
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

std::uint64_t failed_writes(const service::Traffic::Methods& methods) {
  using enum http2::GrpcCode;
  std::uint64_t failed = 0;
  for (const char* const name : {"KV/Put", "KV/DeleteRange", "KV/Txn", "KV/Compact",
                                 "Lease/LeaseGrant", "Lease/LeaseRevoke"}) {
    const auto calls = methods.find(std::string("/etcdserverpb.") + name);
    if (calls == methods.end()) continue;
    for (const http2::GrpcCode code : {kUnavailable, kResourceExhausted, kDeadlineExceeded}) {
      failed += calls->second.ended_with(static_cast<int>(code));
    }
  }
  return failed;
}

std::uint64_t answered_calls(const service::Traffic::Methods& methods, const std::string& name) {
  const auto calls = methods.find("/etcdserverpb.KV/" + name);
  return calls == methods.end() ? 0 : calls->second.ended_with(0);
}

}  // namespace

void report_traffic(const service::Traffic& traffic, service::MetricsText& text) {
  const service::Traffic::Methods& methods = traffic.grpc_methods();
  text.counter("etcd_network_client_grpc_received_bytes_total", "Bytes from clients.")
      .add(traffic.connections().received_bytes);
  text.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes to clients.")
      .add(traffic.connections().sent_bytes);
  text.counter("etcd_server_proposals_failed_total",
               "Writes that failed for lack of a leader, of time or of space.")
      .add(failed_writes(methods));
  text.counter("etcd_mvcc_range_total", "Ranges that this member has answered.")
      .add(answered_calls(methods, "Range") + answered_calls(methods, "RangeStream"));
  text.counter("etcd_mvcc_txn_total", "Transactions that this member has answered.")
      .add(answered_calls(methods, "Txn"));
  text.counter("grpc_server_started_total", "Calls that have begun.");
  for (const auto& [method, calls] : methods) text.add(calls.started, labels_of_method(method));
  text.counter("grpc_server_handled_total", "Calls that have ended.");
  for (const auto& [method, calls] : methods) {
    // Zeros too, because a rate does not show the first value of a series.
    for (int code = 0; code < std::ssize(service::kNamesOfCodes); ++code) {
      text.add(calls.ended_with(code),
               "grpc_code=\"" + service::kGrpc.name_of(code) + "\"," + labels_of_method(method));
    }
  }
  text.histogram("grpc_server_handling_seconds", "Time from the beginning of a call to its end.");
  for (const auto& [method, calls] : methods) text.add(calls.times, labels_of_method(method));
}

}  // namespace plumbline::etcd
