#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::client {

struct ControllerOptions {
  std::vector<Address> members;   // asked in this order
  std::string token;              // empty: none
  Duration attempt = seconds(2);  // after this time without an answer, the next member is asked
};

// How a call to the controller has ended. Only with kOk and kUnknown may it have had an effect.
enum class Ending { kOk, kConflict, kRefused, kUnreachable, kUnknown };

struct ControllerAnswer {
  Ending ending = Ending::kUnknown;
  http1::Reply reply;  // to the last attempt

  // What went wrong, for people.
  std::string problem() const;
};

// Of one attempt of a request that changes nothing.
Ending ending_of(const http1::Reply& reply);
// How long a client waits after this many failures in a row.
Duration pause_after(int failures);
void authorize(http1::Request& request, const ControllerOptions& options);

// Sends requests to the members of a controller, any number at a time. Each is repeated until a
// member executes or refuses it, or until its deadline.
class ControllerRequests {
 public:
  // REQUIRES: there is a member.
  ControllerRequests(World& world, ControllerOptions options);

  ControllerAnswer read(Yield& yield, http1::Request request, Instant deadline);
  // The request takes effect at most once.
  ControllerAnswer write(Yield& yield, const http1::Request& request, Instant deadline);
  void close_idle_connections() { idle_.clear(); }

 private:
  struct Session {
    std::string id;
    std::uint64_t next = 1;
    std::set<std::uint64_t> open;  // the writes that may still be repeated
  };
  struct Attempts {
    http1::Reply last;
    bool in_doubt = false;  // one of them may have had an effect that no answer has reported
  };

  http1::Reply attempt(Yield& yield, const http1::Request& request, Instant deadline);
  Attempts repeat(Yield& yield, http1::Request request, Instant deadline);
  // With kOk, `session_` can take one more write.
  ControllerAnswer ensure_session(Yield& yield, Instant deadline);

  World& world_;
  const ControllerOptions options_;
  std::size_t current_ = 0;  // the position of the member that requests go to
  std::vector<std::unique_ptr<http1::Client>> idle_;  // connections to it
  std::shared_ptr<Session> session_;
  fiber::Mutex opening_session_;
};

}  // namespace plumbline::client
