#include <functional>
#include <utility>

#include "nodes/controller/json.h"
#include "nodes/controller/routes.h"

namespace plumbline::controller {
namespace {

using http1::Response;
using namespaces::Command;

Response change_token(Store& store, Yield& yield, const Call& call, Command command) {
  command.token.name = call.key;
  const Store::Written written = store.write(yield, call.access, std::move(command));
  return written.refusal ? refuse(*written.refusal) : Response{.status = 204};
}

Response put_token(Store& store, Yield& yield, const Call& call) {
  if (store.guard().is_open()) {
    return refuse({403, "this store is open to all clients; start it with --admin-token-file"});
  }
  Result<access::Token> token = token_from_json(call.request.body);
  if (!token) return refuse({400, token.error().detail});
  if (store.guard().has_all_rights(token->digest)) {
    return refuse({409, "this is the administrator's secret; choose a new one"});
  }
  return change_token(store, yield, call,
                      {.kind = Command::Kind::kPutToken, .token = std::move(*token)});
}

Response revoke_token(Store& store, Yield& yield, const Call& call) {
  return change_token(store, yield, call, {.kind = Command::Kind::kRevokeToken});
}

Bytes rights_of(const access::Token& token) {
  Bytes list;
  for (const auto& [spaces, read, write] : token.permissions) {
    append_element(list, (spaces.single() ? "{\"namespace\":" : "{\"prefix\":") +
                             quote(spaces.key) + ",\"read\":" + (read ? "true" : "false") +
                             ",\"write\":" + (write ? "true}" : "false}"));
  }
  return "[" + list + "]";
}

Response list_tokens(Store& store, Yield& yield, const Call& call) {
  if (const auto failure = store.reach_leader(yield)) return refuse(*failure);
  if (const auto refusal = store.guard().check(call.access)) return refuse(*refusal);
  Bytes list;
  for (const auto& [name, token] : store.live().summary().rights->tokens()) {
    append_element(list, "{\"name\":" + quote(name) + ",\"rights\":" + rights_of(token) + "}");
  }
  return json_response("{\"tokens\":[" + list + "]}");
}

}  // namespace

void add_token_routes(Router& router, Store& store) {
  const auto by = [&](auto answer) { return std::bind_front(answer, std::ref(store)); };
  router.add({"GET", "/v1/tokens", "List the tokens", Needs::kAdmin, {}, "", "Tokens"},
             by(list_tokens));
  router.add({"PUT",
              "/v1/tokens/{name}",
              "Create or replace a token",
              Needs::kAdmin,
              {},
              "Token",
              "",
              204},
             by(put_token));
  router.add({"DELETE", "/v1/tokens/{name}", "Revoke a token", Needs::kAdmin, {}, "", "", 204},
             by(revoke_token));
}

}  // namespace plumbline::controller
