#include <utility>

#include "network/http1/client.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/base/retry.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/http.h"
#include "nodes/world/address.h"

namespace plumbline::ring {
namespace {

using nlohmann::json;

constexpr Duration kDiscoveryPatience = seconds(2);  // for each server
constexpr int kDeregisterAttempts = 3;

class HttpDiscovery final : public Discovery {
 public:
  HttpDiscovery(World& world, std::vector<Address> servers, std::string service,
                std::string api_key, bool has_tls)
      : world_(world),
        servers_(std::move(servers)),
        service_(std::move(service)),
        api_key_(std::move(api_key)),
        scheme_(has_tls ? "https://" : "http://") {}

  // Pushes arrive at the node's controller, which needs no callback.
  Status register_node(Yield& yield, const hash_ring::Member& self,
                       const hash_ring::Addresses& addresses,
                       std::function<void()> /*on_update*/) override {
    if (addresses.http.empty()) return {};
    json object;
    object["Hostname"] = self.name;
    object["ServiceName"] = service_;
    object["HealthEndpoint"] = scheme_ + addresses.http + "/health";
    object["UpdEndpoint"] = scheme_ + addresses.http + "/updateMe";
    object["Meta"]["weight"] = std::to_string(self.weight);
    registration_ = dump_json_lossy(object);
    return post_registration(yield);
  }

  Status deregister(Yield& yield) override {
    if (registration_.empty()) return {};
    Status done = delete_registration(yield);
    for (int i = 1; i < kDeregisterAttempts && !done; ++i) done = delete_registration(yield);
    return done;
  }

  Result<hash_ring::Record> get_nodes(Yield& yield) override {
    const http1::Reply reply = ask(yield, "GET", "/ring/" + encode_percent(service_));
    if (reply.status == 204) return hash_ring::Record();
    if (reply.status != 200) return error_of(reply);
    if (auto record = decode_record(reply.body)) return std::move(*record);
    return Error{Errc::kRefused,
                 "the answer of the discovery is no record that this version can read"};
  }

  Status propose(Yield& yield, const hash_ring::Record& next) override {
    const http1::Reply reply = ask(yield, "PUT", "/ring/" + encode_percent(service_), encode(next));
    return reply.status == 200 ? Status() : error_of(reply);
  }

 private:
  Status post_registration(Yield& yield) {
    const http1::Reply reply = ask(yield, "POST", "/node", registration_);
    const json answer = parse_json_text(reply.body);
    const auto id = answer.find("ID");
    if (reply.status != 200 || id == answer.end() || !id->is_string()) return error_of(reply);
    id_ = id->get<std::string>();
    return {};
  }

  Status delete_registration(Yield& yield) {
    // It may be stored although no answer has brought its id.
    if (Status known = id_.empty() ? post_registration(yield) : Status(); !known) return known;
    const http1::Reply reply = ask(yield, "DELETE", "/node/" + encode_percent(id_));
    return reply.status == 200 ? Status() : error_of(reply);
  }

  // Each request may be repeated, so the servers are asked in turn.
  http1::Reply ask(Yield& yield, const char* method, const std::string& path, Bytes body = {}) {
    const http1::Request request{.method = method,
                                 .path = path,
                                 .headers = {{"x-api-key", api_key_}},
                                 .body = std::move(body)};
    http1::Reply reply;
    // Concurrent requests each make a whole round, so each has a position of its own.
    std::size_t next = server_;
    const Retry retry{.server = next,
                      .servers = servers_.size(),
                      .may_repeat = true,
                      .patience = kDiscoveryPatience};
    const Retry::Verdict ended = retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
      server_ = next;
      reply = http1::ask(yield, world_, servers_[next], request, limit);
      if (reply.status == 409) return {Retry::kRefused};
      if (reply.status != 0 && reply.status < 500) return {Retry::kAnswered};
      return {reply.fate == http1::Reply::Fate::kNotSent ? Retry::kFailed : Retry::kUnknown};
    });
    if (reply.status != 409 || ended == Retry::kRefused) return reply;
    return {.fate = http1::Reply::Fate::kSilent,
            .problem = "an earlier attempt at another server may have made the change"};
  }

  Error error_of(const http1::Reply& reply) const {
    const Errc code = reply.status == 409   ? Errc::kExists
                      : reply.status == 403 ? Errc::kInvalid
                                            : Errc::kReset;
    return {code, "the discovery at " + text_of(servers_[server_]) + ": " + message_in(reply)};
  }

  World& world_;
  const std::vector<Address> servers_;
  const std::string service_;
  const std::string api_key_;
  const std::string scheme_;
  std::size_t server_ = 0;  // that was asked last
  Bytes registration_;      // empty until it was sent
  std::string id_;          // of the registration
};

}  // namespace

std::unique_ptr<Discovery> make_http_discovery(World& world, std::vector<Address> servers,
                                               std::string service, std::string api_key,
                                               bool has_tls) {
  return std::make_unique<HttpDiscovery>(world, std::move(servers), std::move(service),
                                         std::move(api_key), has_tls);
}

}  // namespace plumbline::ring
