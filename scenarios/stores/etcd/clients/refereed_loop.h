#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/stores/etcd/clients/store_client.h"
#include "scenarios/stores/etcd/referee/referee.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {

std::unique_ptr<Node> make_accounts_client(ClientContext context);
std::unique_ptr<Node> make_permissions_client(ClientContext context);
std::unique_ptr<Node> make_lease_calls_client(ClientContext context);
std::unique_ptr<Node> make_election_client(ClientContext context);

// A client that only draws requests, because the referee judges all answers. It may look at the
// referee's ledger to aim them. It writes only refereed keys, and attaches them to its own leases.
class RefereedLoop : public ChoosingLoop {
 public:
  // REQUIRES: the run is simulated.
  explicit RefereedLoop(ClientContext context);

 protected:
  // A request, with the name of its method after "/etcdserverpb." or with the whole path.
  struct Request {
    Request(const std::string& method, const google::protobuf::MessageLite& message);
    std::string path;
    Bytes bytes;
  };
  // Nothing: a drawn token, and that of root after a refusal.
  using Token = std::optional<std::string>;

  // Clients share these ids, and grant them again and again.
  static constexpr std::array<std::int64_t, 5> kSharedLeases{-256, -2, 255, 256, INT64_MAX - 1};

  virtual void act(Yield& yield) = 0;

  Duration up_to(Duration most);
  Bytes draw_key();
  // One key, a range, a prefix or an open end. Some ranges are empty.
  KeyRange draw_range();
  std::string draw_token() { return referee_.draw_token(below(UINT64_MAX)); }
  // Another one at each call.
  std::int64_t unique_number();

  // The member that has answered last, or the next one.
  const Server& server() const { return client_.server(); }
  CallResult ask(Yield& yield, const Request& request, const Token& token = {});
  CallResult ask_at(Yield& yield, const Server& member, const Request& request,
                    const Token& token = {});
  // Asks all members at once, and waits for none. So the request also reaches a leader that is
  // paused or cut off.
  void ask_all(const Request& request, const Token& token = {});
  // Asks in the background, about when the next command is committed.
  void ask_soon(const Request& request, const Token& token);
  // In the background: sends the requests on one stream, each after the pause, and reads responses
  // for two seconds.
  void stream(const Server& member, std::vector<Request> requests, Duration pause,
              const std::string& token);
  void in_background(std::function<void(Yield&)> work);
  void wait_for_background(Yield& yield);
  // False if the condition is still false after `patience`.
  bool wait_until(Yield& yield, Duration patience, const std::function<bool()>& holds);

  static bool is_ok(const CallResult& result) { return result.fate == CallResult::Fate::kOk; }
  static Request grant(std::int64_t lease, std::int64_t ttl);
  // For LeaseRevoke, LeaseKeepAlive and LeaseTimeToLive.
  static Request about_lease(const std::string& method, std::int64_t lease, bool with_keys = false);
  const referee::LeaseLife* find_lease(std::int64_t lease) const;

  referee::Referee& referee_;
  StoreClient client_;

 private:
  void operate(Yield& yield, std::uint64_t n) final;

  std::size_t position_;
  int in_background_ = 0;
};

}  // namespace plumbline::scenarios
