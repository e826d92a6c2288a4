#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "network/http1/client.h"
#include "nodes/base/json/json.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {

// The values that a key may have if only one client writes it. No value: the key is absent.
class OwnValue {
 public:
  using Value = std::optional<Bytes>;

  void note_write(const Value& value, const http1::Reply& reply);
  bool may_be(const Value& value) const { return value == last_ || unknown_.contains(value); }
  bool may_exist() const { return last_ || unknown_.size() > unknown_.count(std::nullopt); }
  bool may_have_been(const Value& value) const { return may_be(value) || earlier_.contains(value); }

 private:
  Value last_;
  std::set<Value> earlier_;
  std::set<Value> unknown_;  // each may take effect at any later time
};

// A client of HTTP routes that judges the answers itself, under the property "http-answers".
class JudgingClient : public ChoosingLoop {
 protected:
  JudgingClient(ClientContext context, std::span<const Server> servers, std::string api_key);

  // One operation. A server has been chosen for it.
  virtual void act(Yield& yield) = 0;

  // Differs for each client, and after each of its restarts.
  std::string own_name() const;
  const Server& server() const { return servers_[chosen_]; }
  void choose_server() { choose_server(below(servers_.size())); }
  void choose_server(std::size_t index) { chosen_ = index; }

  // Sends the request with the API key, unless it has a key. An answer must have one of `statuses`.
  http1::Reply expect(Yield& yield, http1::Request request, const std::set<int>& statuses);
  // Sends it with a wrong key, or as a page in a browser would.
  void expect_forbidden(Yield& yield, http1::Request request);
  // Objects to the last answer.
  void require(bool holds, const std::string& why);
  // After the last fault: repeats `attempt` until it returns true, and objects if the run is nearly
  // over before that.
  void insist(Yield& yield, const std::string& why, const std::function<bool()>& attempt);
  // Empty unless the body is a JSON object.
  static nlohmann::json object_in(const http1::Reply& reply);

  const std::span<const Server> servers_;

 private:
  void operate(Yield& yield, std::uint64_t n) final;

  const std::string api_key_;
  std::size_t chosen_ = 0;
  std::string last_answer_;
};

}  // namespace plumbline::scenarios
