#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "network/http2/client.h"
#include "nodes/client/server.h"
#include "nodes/world/world.h"
#include "scenarios/stores/etcd/clients/gateway_client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// What became of a call of etcd's API.
struct CallResult {
  enum class Fate : std::uint8_t {
    kOk,
    kRefused,  // by the store, which says why in `problem`; nothing has changed
    kFailed,   // it has changed nothing
    kUnknown,  // it may have taken effect, or may yet
  };
  Fate fate = Fate::kUnknown;
  std::string message;  // the response
  std::string problem;
  NodeId server;                                // the one that was asked last
  http2::GrpcCode code = http2::GrpcCode::kOk;  // of the last attempt
};

// Calls methods with one request and one response at the members of a store. It stays with one
// member as long as that answers.
class StoreClient {
 public:
  struct Options {
    std::vector<client::Server> servers;
    Duration timeout;  // of a call
    Duration attempt;  // of that, the patience with one server
    // Writes have an id and a sequence number, and are repeated also if their outcome is unknown.
    bool repeats_writes = false;
    // Unless zero, calls go through the JSON gateway in this style (gateway_client.h).
    std::uint64_t json_style = 0;
    // A call fails at once if an alarm or the size of its response forbids it.
    bool gives_up_at_limits = false;
    // If its run has a referee, that judges the calls and supplies tokens (judged_calls.h).
    Recorder* recorder = nullptr;
  };
  // REQUIRES: there is a server.
  StoreClient(World& world, Options options);

  // Tries the next server if the call has certainly changed nothing, or only reads.
  CallResult call(Yield& yield, const std::string& method, const std::string& request,
                  bool only_reads);
  // Asks this server and no other.
  CallResult call_at(Yield& yield, const client::Server& server, const std::string& method,
                     const std::string& request);
  CallResult attempt(Yield& yield, const client::Server& server, const std::string& method,
                     const std::string& request, Instant deadline, http2::Metadata metadata = {});

  const std::vector<client::Server>& servers() const { return options_.servers; }
  const client::Server& server() const { return options_.servers[at_]; }
  std::uint64_t json_style() const { return options_.json_style; }
  // From now on asks the server with this position first.
  void move_to(std::size_t position) { at_ = position % options_.servers.size(); }
  // From now on closes a connection on which an attempt has timed out. After a power loss of the
  // server, such a connection would otherwise swallow requests for seconds.
  // REQUIRES: calls do not overlap.
  void reconnect_after_timeouts() { reconnects_ = true; }

  // Of a user, for all later calls. Without one: that of root if a referee has it, or none.
  const std::string& token() const;
  void set_token(std::string token) { token_ = std::move(token); }

 private:
  http2::Reply transmit(Yield& yield, const client::Server& server, const std::string& method,
                        const std::string& request, const http2::CallOptions& options);
  // Empty if the call cannot be repeated.
  http2::Metadata number_call(Yield& yield, const std::string& method);

  World& world_;
  Options options_;
  std::size_t at_ = 0;
  std::string token_;
  std::uint64_t client_id_ = 0;
  std::uint64_t sequence_ = 0;
  std::map<NodeId, http2::Client> clients_;
  std::map<NodeId, GatewayClient> gateways_;
  bool reconnects_ = false;
};

// What the scenario asks of this client, with the protocol that is drawn for it. Call it once
// after each start of the client.
StoreClient::Options store_client_options(const ClientContext& context);

}  // namespace plumbline::scenarios
