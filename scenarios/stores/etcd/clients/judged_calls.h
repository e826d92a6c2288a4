#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "nodes/client/server.h"
#include "scenarios/client/recorder.h"
#include "scenarios/stores/etcd/clients/gateway_client.h"

// Shows the calls of any workload to the referee of the run, and gives them tokens. In a run
// without a referee, these functions leave a call as it is.
namespace plumbline::scenarios {

using Transmit = std::function<http2::Reply(const http2::CallOptions&)>;

// If `options` has no entry "token", the call is first sent with a drawn token, and as root if that
// is refused. So the workload sees no refusal. An empty token stands for an anonymous call.
http2::Reply call_judged(Recorder* recorder, NodeId server, const std::string& method,
                         const std::string& request, http2::CallOptions options,
                         const Transmit& transmit);

// As open_stream(). Without `token`, the stream is that of root, or for some watches that of a
// drawn user. A refusal then looks like a broken connection.
std::unique_ptr<StoreStream> open_judged_stream(Yield& yield, World& world, Recorder& recorder,
                                                const client::Server& server,
                                                const std::string& method,
                                                http2::CallOptions options, std::uint64_t style,
                                                const std::optional<std::string>& token = {});

// For calls that take neither of these ways. Empty while the accounts are disabled.
http2::Metadata as_root(Recorder& recorder);

// The password of root, whenever the workload `accounts` has enabled them.
inline constexpr char kRootPassword[] = "secret";

}  // namespace plumbline::scenarios
