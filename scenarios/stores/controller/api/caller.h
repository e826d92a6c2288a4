#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/json/json.h"
#include "scenarios/stores/controller/api/audit.h"

namespace plumbline::scenarios::api {

using controller::Needs;
using nlohmann::json;

// A request and its answer.
struct Exchange {
  Claim claim;
  http1::Request request;
  bool by_grpc = false;
  Duration wait = {};  // for which the server may hold the request
  // Caller::send() sets the rest.
  Index from = 0;
  TrueTime began = {};
  http1::Reply reply = {};

  void add_parameter(const char* name, const std::string& value);
  void add_parameter(const char* name, std::uint64_t value);
  json body() const { return parse_json_or_throw(reply.body); }
  // Zero if the answer lacks the header.
  Revision revision_in(const char* header) const;
};

// One operation of a client: it draws requests, sends them to one member, and judges the answers.
// All of its choices follow from one keyed decision. Draw at most once in an expression whose
// order of evaluation is open, or compilers would make different runs.
class Caller {
 public:
  static constexpr std::uint64_t kSecrets = 6;
  static std::string secret(std::uint64_t number);

  Caller(Yield& own, const ClientContext& client, std::uint64_t seed);

  std::uint64_t bits() { return state_ = combine(state_, 1); }
  std::uint64_t below(std::uint64_t bound) { return bits() % bound; }
  bool one_in(std::uint64_t count) { return below(count) == 0; }
  template <class T>
  T one_of(std::initializer_list<T> all) {
    return all.begin()[below(all.size())];
  }

  // Mostly with a secret that has the right now. Reads also go to namespaces of other workloads.
  Claim draw_claim(Needs needs);
  std::string draw_secret(const Claim& claim);
  std::string draw_space();
  std::string draw_key(const std::string& space);
  namespaces::Value draw_value();
  // Mostly near the ends of the history, on either side.
  Revision draw_revision();

  Instant deadline() const { return context.world.clock.now() + patience; }
  void sleep(Duration time);
  // Adds the token, and notes when the request begins.
  void prepare(Exchange& exchange);
  // False: the member has not answered, or cannot serve now.
  bool send(Exchange& exchange);
  // The same; also false after a refusal for lack of rights, which it checks.
  bool send_allowed(Exchange& exchange);

  // Checks that the model has shown the same during the request, and that the caller may see it.
  bool expect(const Exchange& exchange, const json& shown,
              const std::function<json(Index)>& expected);
  void expect_equal(const Exchange& exchange, const json& shown, const json& expected);
  void expect_unexpired(const Exchange& exchange, const Version& shown);
  void object(const char* property, const Exchange& exchange, const std::string& problem);

  Yield& yield;
  const ClientContext& context;
  Audit& audit;
  const Model& model;
  Server server;
  Duration patience;
  bool was_served = false;  // the last request

 private:
  std::uint64_t state_;
};

// `route` is "/v1/kv/", for example. The key may be empty.
std::string path_of(const char* route, const std::string& space, const std::string& key = "");
// The members "value" and "type", or only the type "deleted".
json value_to_json(const std::optional<namespaces::Value>& value);
json rights_to_json(const access::Token& token);

}  // namespace plumbline::scenarios::api
