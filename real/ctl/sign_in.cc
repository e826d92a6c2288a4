#include "real/ctl/sign_in.h"

#include <unistd.h>

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <vector>

#include "network/http1/client.h"
#include "nodes/base/utf8.h"
#include "real/ctl/text.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kSignInPatience = milliseconds(200);
constexpr int kFailedPrecondition = 9;  // of gRPC

Report authenticate(Yield& yield, Session& session, const std::string& body) {
  const std::vector<ServerStatus> servers = session.wait_for_leader(yield, kSignInPatience);
  if (reachable(servers).empty()) {
    return {Outcome::kUnreachable, "no server can be reached: " + why_unreachable(servers)};
  }
  for (const ServerStatus& server : servers) {
    if (!server.status || !leads(*server.status)) continue;
    if (server.status->store() != "mvcc") {
      return {Outcome::kUsage, "only a store of the kind mvcc has users; leave out --user"};
    }
    http1::Client client(session.world(), server.address);
    const http1::Reply reply =
        client.call(yield, {.method = "POST", .path = "/v3/auth/authenticate", .body = body},
                    session.deadline());
    nlohmann::json answer = nlohmann::json::parse(reply.body, nullptr, false);
    if (!answer.is_object() || reply.status >= 500) continue;
    const std::string why =
        answer["message"].is_string() ? answer["message"].get<std::string>() : reply.body;
    if (answer["token"].is_string()) {
      session.set_token(answer["token"].get<std::string>());
    } else if (answer["code"] != kFailedPrecondition || !why.ends_with("not enabled")) {
      return {Outcome::kRefused, printable(why)};
    }
    return {};
  }
  return {Outcome::kUnreachable, why_no_leader(servers)};
}

}  // namespace

Result<Credentials> credentials_of(const std::string& user) {
  const std::size_t colon = user.find(':');
  Credentials credentials{user.substr(0, colon)};
  const char* password = colon == user.npos ? std::getenv("PLUMBCTL_PASSWORD") : &user[colon + 1];
  if (password == nullptr && ::isatty(STDIN_FILENO) == 1) password = ::getpass("Password: ");
  if (password == nullptr) {
    return Error{Errc::kInvalid,
                 "--user " + printable(user) + " has no password; set PLUMBCTL_PASSWORD"};
  }
  credentials.password = password;
  if (is_utf8(credentials.name) && is_utf8(credentials.password)) return credentials;
  return Error{Errc::kInvalid, "the name or the password of --user is not UTF-8"};
}

Report sign_in(Session& session, const Credentials& user) {
  const nlohmann::json body = {{"name", user.name}, {"password", user.password}};
  Report report;
  session.run([&](Yield& yield) { report = authenticate(yield, session, body.dump()); });
  return report;
}

}  // namespace plumbline::ctl
