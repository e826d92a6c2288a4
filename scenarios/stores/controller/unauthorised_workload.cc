#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/http2/client.h"
#include "nodes/base/json/json.h"
#include "scenarios/stores/controller/http_store.h"
#include "scenarios/stores/controller/workloads.h"
#include "scenarios/stores/raft/unauthorised_loop.h"

namespace plumbline::scenarios {
namespace {

class UnauthorisedHttpClient final : public UnauthorisedLoop {
 public:
  explicit UnauthorisedHttpClient(ClientContext context) : UnauthorisedLoop(context) {
    add_routes("GET", {"kv", "kv/a", "kv/a/keys", "kv/a/k", "history/a/k", "stream", "stats",
                       "stats/a", "tokens", "backup"});
    add_routes("PUT", {"kv/a/k", "tokens/t"});
    add_routes("DELETE", {"kv/a/k", "tokens/t"});
    add_routes("POST", {"increment/a/k", "restore/a/k", "kv/a/batch", "sessions"});
    for (const char* const method :
         {"/KVService/Put", "/KVService/Get", "/KVService/Watch", "/plumbline.Member/Execute"}) {
      methods_.push_back({method, [this, method](Yield& yield, const std::string& secret) {
                            return is_call_obeyed(yield, method, secret);
                          }});
    }
    add_frames({"token"});
  }

 private:
  // An error about the request itself shows that the caller has passed.
  void add_routes(const char* verb, const std::vector<std::string>& paths) {
    for (const std::string& path : paths) {
      const http1::Request request{verb, "/v1/" + path};
      methods_.push_back(
          {verb + (" " + request.path), [this, request](Yield& yield, const std::string& secret) {
             const int status = ask(yield, request, secret).status;
             return status != 0 && status != 401 && status != 403 && status < 500;
           }});
    }
  }

  bool is_call_obeyed(Yield& yield, const char* method, const std::string& secret) {
    constexpr const char* kNamespaceAndKey = "\n\001a\022\001k";  // fields 1 and 2
    http2::Client member(context_.world, server().address);
    http2::ClientCall call = member.begin(
        yield, method,
        {attempt_deadline(), {{"authorization", secret.empty() ? "" : "Bearer " + secret}}});
    return call.write(yield, kNamespaceAndKey) && call.read(yield);
  }

  // All requests go to one member, which answers a change after it has applied it.
  std::vector<Token> grant_and_revoke(Yield& yield, const std::string& name) override {
    const std::string secret = "the-secret-of-" + name;
    nlohmann::json body = {{"secret", secret}};
    body["rights"][0] = {{"namespace", "a"}, {"read", true}, {"write", true}};
    const http1::Request grant{
        .method = "PUT", .path = "/v1/tokens/" + name, .body = dump_json(body)};
    const auto succeeds = [&](const http1::Request& request, const std::string& token) {
      return ask(yield, request, token).status / 100 == 2;
    };
    if (!record_grant(name, [&] { return succeeds(grant, kAdminToken); })) return {};
    if (!record_use(name, "PUT", [&] { return succeeds(put_request("a", "k", 1), secret); }))
      return {};
    use_session_of_administrator(yield, secret);
    if (!record_revocation(name, [&] { return succeeds({"DELETE", grant.path}, kAdminToken); }))
      return {};
    return {{"no token", ""}, {name, secret}};
  }

  // The request has had an effect if it makes the store refuse the owner's next write.
  void use_session_of_administrator(Yield& yield, const std::string& secret) {
    const http1::Reply opened = ask(yield, {"POST", "/v1/sessions"}, kAdminToken);
    if (opened.status != 200) return;
    const std::string session = parse_json_or_throw(opened.body).value("session", "");
    const auto put_as = [&](const std::string& token, const char* numbers) {
      http1::Request put = put_request("a", "k", 2);
      put.headers.emplace_back("plum-session", session + numbers);
      return ask(yield, std::move(put), token).status;
    };
    record_use("session of the administrator", "PUT", [&] {
      return put_as(secret, ",1000,1000") == 200 || put_as(kAdminToken, ",1,1") == 410;
    });
  }

  http1::Reply ask(Yield& yield, http1::Request request, const std::string& secret) {
    if (!secret.empty()) request.headers.emplace_back("authorization", "Bearer " + secret);
    return http1::ask(yield, context_.world, server().address, request, attempt_deadline());
  }
};

}  // namespace

std::unique_ptr<Node> make_unauthorised_http_client(ClientContext context) {
  return std::make_unique<UnauthorisedHttpClient>(context);
}

}  // namespace plumbline::scenarios
