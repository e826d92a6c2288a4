#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "checker/history/history.h"
#include "network/http1/client.h"
#include "nodes/client/channel.h"
#include "nodes/partition/client/client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::repairs {

// The plain requests of the four Raft stores, each sent once. One task uses it at a time.
class StoreCalls {
 public:
  struct Answer {
    checker::Outcome outcome = checker::Outcome::kUnknown;
    std::optional<Bytes> value = {};  // of a read
  };

  explicit StoreCalls(const scenarios::ClientContext& context);

  // The client of a partitioned store chooses the server itself.
  Answer write(Yield& yield, const client::Server& server, const std::string& key,
               const Bytes& value, Instant deadline);
  Answer read(Yield& yield, const client::Server& server, const std::string& key, Instant deadline);

  // Whether this server answers a linearizable read, or refuses it. The MVCC store gets it by gRPC.
  bool responds(Yield& yield, const client::Server& server, Instant deadline);
  bool has_streams() const { return store_ == Store::kMvcc || store_ == Store::kController; }
  bool has_partitions() const { return store_ == Store::kPartitions; }
  // Watches keys that never change, and returns when the stream has ended or was refused.
  // REQUIRES: has_streams().
  void follow(Yield& yield, const client::Server& server, const std::function<void()>& has_opened);

 private:
  enum class Store : std::uint8_t { kMap, kMvcc, kController, kPartitions };

  client::Attempt send_frame(Yield& yield, const client::Server& server,
                             wire::ClientRequest request, Instant deadline);
  http1::Reply send_http(Yield& yield, const client::Server& server, const http1::Request& request,
                         Instant deadline);
  void follow_by_grpc(Yield& yield, const client::Server& server,
                      const std::function<void()>& has_opened);

  World& world_;
  Store store_ = Store::kMap;
  std::uint64_t frames_ = 0;
  std::uint64_t streams_ = 0;
  std::map<NodeId, client::Channel> channels_;
  std::map<NodeId, http1::Client> http_;
  std::optional<partition::Client> partitions_;
};

}  // namespace plumbline::repairs
