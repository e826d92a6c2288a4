#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/world/notice.h"

namespace plumbline {
namespace trace {
class Sink;
}

// A store inside a program: the processes that embed a Client are the nodes of a hash ring, and
// keep copies of each other's pairs.
//
//   embed::Client client({.node = 1, .data = "data", .members = {{1, "a", "10.0.0.1:7100"}, ...}});
//   std::thread node([&] { client.start(); });
//   client.add_or_update("color", "blue");
namespace embed {

struct Member {
  std::uint32_t node = 0;  // its number, from 1
  std::string name;        // decides which keys it has
  std::string address;     // host:port, where other nodes reach it
  std::uint32_t weight = 1;
};

// All nodes have equal members, copies and quorums, which stay the same for the life of the data.
struct Options {
  std::uint32_t node = 0;  // this one
  std::string data;        // its directory
  std::vector<Member> members;
  std::string listen_peers;               // host:port; empty: the member's own address
  std::string listen = "127.0.0.1:7000";  // for clients by HTTP
  std::string api_key;                    // which they must send; empty: none
  std::uint32_t copies = 3;
  std::uint32_t read_quorum = 2;
  std::uint32_t write_quorum = 2;
  std::uint64_t cluster = 1;  // nodes of other clusters are refused
  // Connections of clients at a time; 0: no limit. Each takes a file descriptor, of which most
  // systems allow a process 1,024.
  std::uint64_t clients_max = 500;
  // The directory may be on a shared file system that does not show locks to other machines.
  bool allow_local_locks = false;
  std::vector<int> stop_signals;  // that end start()
  // Called in the thread of start() when one of them arrives.
  std::function<void(int signal)> stopping;
  // Called in that thread with what an operator must know. May be absent.
  TakeNotice notice;
  // Called in the thread of start(), with the address for clients.
  std::function<void(const std::string& address)> ready;
  trace::Sink* trace = nullptr;
};

enum class Outcome {
  kDone,
  kKeyNotFound,
  kNoQuorum,  // too few nodes have answered; nothing was changed
  kUnknown,   // the write may have taken effect, or may yet
  kStopped,   // the client does not run; nothing was changed
};

struct KVPair {
  std::string key;
  std::string value;
  std::int64_t modified = 0;  // nanoseconds since 1970, near the clock of the writer
};

struct GetResult {
  Outcome outcome = Outcome::kStopped;
  KVPair pair;  // when done
};

// One node of the ring. All functions may be called from any thread.
class Client {
 public:
  explicit Client(Options options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Runs the node in this thread until stop() is called (R-ring-2). Once. Errors: a line for the
  // operator; kCrashed when the node could not go on.
  Status start();
  void stop();

  // Each waits until the node is ready, and then for the answer.
  GetResult get(const std::string& key);
  Outcome add_or_update(const std::string& key, const std::string& value);
  Outcome remove(const std::string& key);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace embed
}  // namespace plumbline
