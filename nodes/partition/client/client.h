#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/store_pin.h"
#include "nodes/partition/client/connections.h"
#include "nodes/partition/placement/map.h"

namespace plumbline::partition {

// How an operation ended.
struct Outcome {
  enum class Fate : std::uint8_t {
    kAnswered,  // `response` says what was done
    kFailed,    // nothing was done
    kUnknown,   // a change may have taken effect, or may yet
  };
  Fate fate = Fate::kFailed;
  mkv::Response response;
  std::string detail;          // unless answered
  bool is_invalid = false;     // it has failed, and would fail again
  Address server;              // the one that was asked last
  std::uint64_t store = 0;     // the identity of its store; 0: not known
  bool is_overloaded = false;  // that server has refused it at one of its limits
};

// Sends each request to the node that serves its key (R-mkv-16). It learns where that is from the
// answers, and begins with any node.
class Client {
 public:
  struct Options {
    std::vector<Address> servers;  // data services of some nodes
    // The time that one server has to answer at first. A request that has certainly changed nothing
    // is sent again until its deadline.
    Duration attempt = milliseconds(500);
    std::string token = {};   // for the control service
    std::uint64_t store = 0;  // its identity; 0: the servers decide, as StorePin describes
  };
  // REQUIRES: there is a server.
  Client(World& world, Options options);

  Outcome upsert(Yield& yield, const mkv::UpsertRequest& request, Instant deadline);
  Outcome get(Yield& yield, const Bytes& key, Instant deadline);
  Outcome remove(Yield& yield, const mkv::RemoveRequest& request, Instant deadline);
  Outcome txn(Yield& yield, const mkv::TxnRequest& request, Instant deadline);
  Outcome scan(Yield& yield, const mkv::ScanRequest& request, Instant deadline);
  Outcome binlog(Yield& yield, const mkv::BinlogRequest& request, Instant deadline);

  // The partitions that the nodes know, in the order of their keys; fewer if none answers in time.
  std::vector<mkv::Partition> list(Yield& yield, Instant deadline);
  // The same with the vacant ranges, whose id is 0.
  std::vector<mkv::Partition> list_ranges(Yield& yield, Instant deadline);
  // Calls a method of the control service, such as "Split", at a node that answers.
  http2::Reply control(Yield& yield, const std::string& method, const Bytes& request,
                       Instant deadline);
  // Replaces Options::attempt for later requests.
  void set_attempt(Duration attempt) { options_.attempt = attempt; }
  // The identity of the store; 0: not known yet.
  std::uint64_t store() const { return pin_.store(); }
  // According to the last list.
  bool is_planner_paused() const { return is_planner_paused_; }

 private:
  enum class Effect : std::uint8_t { kReads, kWrites };

  Outcome call(Yield& yield, const char* method, const Bytes& key, const Bytes& request,
               Effect effect, Instant deadline);
  Outcome ask(Yield& yield, const Address& server, const char* method, const Bytes& request,
              Instant deadline);
  // The server is any_server() afterwards.
  std::optional<mkv::Partitions> locate(Yield& yield, const Bytes& key, Instant deadline);
  const Address& any_server() const { return options_.servers[next_ % options_.servers.size()]; }
  Address server_for(BytesView key) const;
  Address best_server_for(BytesView key) const;
  StorePin::Named position_of(const Address& server) const;
  http2::Reply send(Yield& yield, const Address& server, const char* method, const Bytes& request,
                    Instant deadline);
  bool is_of_own_store(const Address& server, std::uint64_t store, bool is_on_purpose);

  World& world_;
  Options options_;
  placement::Map map_;
  std::size_t next_ = 0;  // of the servers, where the map has no leader
  Connections connections_;
  bool is_planner_paused_ = false;
  StorePin pin_{options_.servers.size(), options_.store};
  // Learned addresses that could not be reached. Until this time, a named server forwards instead.
  std::map<std::string, Instant> out_of_reach_;
  std::pair<Address, Instant> last_served_;
};

}  // namespace plumbline::partition
