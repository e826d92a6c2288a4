#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/replica/options.h"

namespace plumbline::replica {

class GroupHost;
class Replica;

// A client that speaks HTTP. Its connection counts as open until `place` is gone.
struct HttpClient {
  std::unique_ptr<Stream> stream;
  Bytes received;  // its first four bytes
  Connection::Place place;

  void hand_to(auto& server) {
    server.serve(std::move(stream), std::move(received), std::move(place));
  }
};

// What a Replica needs from the store that it replicates. The constructor of the Replica calls
// traits() and machines(), and ends with attach(). All other calls follow later, and the
// destructor makes none. ReplicaOptions describes each function and field that it also has.
class Store {
 public:
  struct Traits {
    std::string name;
    std::vector<std::string> state_folders = {};
    std::uint64_t rewritten_bytes_max = 0;
    bool gives_reasons = false;          // reason_of() is called
    bool checks_rights = false;          // authorize() is called
    bool speaks_http = false;            // serve_http() and serve_other_http() are called
    GroupHost* host = nullptr;           // for groups that begin and end while the node runs
    bool clients_connect_early = false;  // long before their first request
  };

  virtual ~Store() = default;

  virtual Traits traits() = 0;
  // The simulator's checks call a copy of the result, also after the store is gone. They load such
  // machines, but never begin them.
  virtual MakeMachine machines() = 0;
  // The groups exist, but are not recovered yet. The store builds its services on them.
  virtual void attach(Replica& /*replica*/) {}

  // Commands. The defaults are those of the map.
  virtual Blob encode_command(Command&& command) const { return encode(std::move(command)); }
  virtual Bytes encode_read(Bytes&& key) const { return std::move(key); }
  virtual bool frees_space(BytesView command) const { return map_command_frees_space(command); }
  virtual std::string reason_of(const machine::Answer& /*answer*/) const { return {}; }

  virtual Result<Bytes> authorize(const Stream& /*client*/, BytesView /*token*/, Subject) {
    return Error{Errc::kInvalid, "this store grants no rights"};
  }

  // Connections. The default closes them.
  virtual void serve_http(HttpClient /*client*/) {}
  virtual void serve_other_http(HttpClient client) { serve_http(std::move(client)); }
};

}  // namespace plumbline::replica
