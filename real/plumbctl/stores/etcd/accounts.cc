#include "real/plumbctl/stores/etcd/accounts.h"

#include "network/http1/client.h"
#include "nodes/base/json/json.h"
#include "real/plumbctl/outcome.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl::etcd {

std::optional<std::string> sign_in(const Store& store, const Credentials& user) {
  constexpr int kFailedPrecondition = 9;  // of gRPC
  const nlohmann::json body = {{"name", user.name}, {"password", user.password}};
  const http1::Request request{
      .method = "POST", .path = "/v3/auth/authenticate", .body = dump_json(body)};
  Session& session = store.session;
  for (const Address& server : addresses_of(store)) {
    const http1::Reply reply = session.call([&](Yield& yield) {
      return http1::Client(session.world(), server).call(yield, request, session.deadline());
    });
    nlohmann::json answer = parse_json_text(reply.body);
    if (!answer.is_object() || reply.status >= 500) continue;
    if (answer["token"].is_string()) return answer["token"].get<std::string>();
    const std::string why =
        answer["message"].is_string() ? answer["message"].get<std::string>() : reply.body;
    if (answer["code"] == kFailedPrecondition && why.ends_with("not enabled")) return std::nullopt;
    throw Failure{Outcome::kRefused, printable(why)};
  }
  throw Failure{Outcome::kUnreachable, why_no_leader(store.servers)};
}

}  // namespace plumbline::ctl::etcd
