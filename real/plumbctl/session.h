#pragma once

#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "network/wire/messages.pb.h"
#include "nodes/client/kv_client.h"
#include "nodes/service/diagnosis/diagnosis.h"
#include "nodes/trace/trace.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"

namespace plumbline::ctl {

inline constexpr const char* kTokenVariable = "PLUMBCTL_TOKEN";

// A server of the list, and the status that it gave.
struct ServerStatus {
  Address address;
  Result<wire::Status> status;
  http1::Reply version = {};  // without a status: its answer to GET /version
  bool is_named = true;       // otherwise another server has given its address
  bool forwards = false;      // it has read through a leader that does not answer us
};

// The servers that one command may use, and the time that it has for all that it does.
class Session {
 public:
  // `has_urls`: the servers were given with http:// or https://.
  // With `ciphers` all connections use TLS.
  Session(std::vector<Address> servers, Duration timeout, bool has_urls = false,
          std::shared_ptr<real::Ciphers> ciphers = nullptr);

  // Calls `body` on a fiber and returns when it has ended.
  void run(UniqueFunction<void(Yield&)> body);
  // The same for a `body` that has a result.
  template <class Body>
  auto call(const Body& body) {
    std::invoke_result_t<Body, Yield&> result;
    run([&](Yield& yield) { result = body(yield); });
    return result;
  }
  World& world() { return has_tls_ ? world_->tls_world() : world_->world(); }
  const std::vector<Address>& servers() const { return servers_; }
  bool has_urls() const { return has_urls_; }
  // For stores with accounts or tokens. Empty: none.
  const std::string& token() const { return token_; }
  void set_token(std::string token) { token_ = std::move(token); }
  // False if that would take longer than the command may.
  bool pause(Duration length);
  // On the clock of world(). A call of a client ends by then.
  Instant deadline() const { return deadline_; }
  // For a command that gives each of its requests the whole time.
  Instant next_deadline() { return world().clock.now() + timeout_; }

  // Sends the request with the token to all of these servers at once. Each has `patience`.
  std::vector<http1::Reply> call_each(const std::vector<Address>& servers, http1::Request request,
                                      Duration patience);
  void add_token(http1::Request& request) const;
  // Of servers on loopback, where each connection is accepted or refused at once.
  std::optional<Address> first_that_accepts(const std::vector<Address>& servers);
  void use_servers(std::vector<Address> servers) { servers_ = std::move(servers); }

  // Asks the servers of the list only by HTTP, which also passes a proxy.
  std::vector<ServerStatus> ask_versions(Yield& yield, Duration patience);
  std::vector<ServerStatus> ask_named(Yield& yield, Duration patience);
  // Asks all servers of the list for their status, and then those that they know and the list
  // lacks. Servers that are silent for `patience` after the first answer count as not reachable, so
  // that a dead machine does not delay every command for long. They move to the end of servers().
  std::vector<ServerStatus> ask_all(Yield& yield, Duration patience);
  // The same, again and again until the store has a leader, no server can be reached, or the time
  // is over. A leader that stays out of our reach counts if a follower proves that it serves.
  std::vector<ServerStatus> wait_for_leader(Yield& yield, Duration patience);

 private:
  class Survey;

  bool reaches_leader(Yield& yield, const ServerStatus& follower);
  ServerStatus ask_one(Yield& yield, const Address& address, bool uses_frames);

  real::EventLoop loop_;
  trace::NullSink silent_;
  std::unique_ptr<real::AsioWorld> world_;
  std::vector<Address> servers_;
  Duration timeout_;
  bool has_urls_;
  bool has_tls_;
  Instant deadline_;
  std::string token_;
};

bool leads(const wire::Status& status);
bool is_leader(const ServerStatus& server);
bool has_leader(const std::vector<ServerStatus>& servers);
std::vector<diagnosis::Report> reports_of(const std::vector<ServerStatus>& servers);
// Without those that have another store than the named servers mean.
std::vector<ServerStatus> of_own_store(std::vector<ServerStatus> servers);
// A server follows a leader that has not answered us, and can forward requests to it.
bool has_follower(const std::vector<ServerStatus>& servers);
// The servers that answered, each with its node number, as clients need them.
std::vector<client::Server> reachable(const std::vector<ServerStatus>& servers);
// Why it gave no status, with its address. REQUIRES: it gave none.
std::string problem_of(const ServerStatus& server);
// The text of an answer that is an error, or its status if it has no text for a terminal.
std::string reason_of(const http1::Reply& reply);
// One line for all servers that gave no status.
std::string why_unreachable(const std::vector<ServerStatus>& servers);
// Why no server that answered leads: there is no leader, or the members reach one and we do not.
std::string why_no_leader(const std::vector<ServerStatus>& servers);

}  // namespace plumbline::ctl
