#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "nodes/base/store_pin.h"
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
  // Called after each attempt that has failed. True ends the request before its deadline.
  using GivesUp = std::function<bool()>;

  // REQUIRES: there is a member.
  ControllerRequests(World& world, ControllerOptions options);

  ControllerAnswer read(Yield& yield, http1::Request request, Instant deadline,
                        const GivesUp& gives_up = {});
  // The request takes effect at most once.
  ControllerAnswer write(Yield& yield, const http1::Request& request, Instant deadline);
  void close_idle_connections() { idle_.clear(); }

  // The store that this client stays with (StorePin). Zero: the next answer decides.
  std::uint64_t store() const { return pin_.required_at(0); }
  // Takes each reply of the member at this position. False if it is from another store.
  bool follow_store(std::size_t member, const http1::Reply& reply);

  // Takes the result of an attempt to open the event stream, which goes to each member in turn.
  void count_stream(const http1::Reply& reply);
  // That has failed at every member, and none has served a request since. Failed requests do not
  // count, because only the stream is tried until the controller is back.
  bool is_controller_down() const { return failed_streams_ >= options_.members.size(); }

 private:
  struct Session {
    std::string id;
    std::uint64_t store = 0;  // in another one, the id may be that of another client
    std::uint64_t next = 1;
    std::set<std::uint64_t> open;  // the writes that may still be repeated
  };
  struct Attempts {
    http1::Reply last;
    bool in_doubt = false;  // one of them may have had an effect that no answer has reported
  };

  http1::Reply attempt(Yield& yield, http1::Request request, Instant deadline);
  Attempts repeat(Yield& yield, http1::Request request, Instant deadline,
                  const GivesUp& gives_up = {});
  // With kOk, `session_` can take one more write.
  ControllerAnswer ensure_session(Yield& yield, Instant deadline);

  World& world_;
  const ControllerOptions options_;
  std::size_t current_ = 0;  // the position of the member that requests go to
  std::vector<std::unique_ptr<http1::Client>> idle_;  // connections to it
  std::shared_ptr<Session> session_;
  fiber::Mutex opening_session_;
  std::size_t failed_streams_ = 0;
  StorePin pin_{options_.members.size()};
};

}  // namespace plumbline::client
