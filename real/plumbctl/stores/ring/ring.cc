#include "real/plumbctl/stores/ring/ring.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "network/http1/effect.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/base/retry.h"
#include "real/asio/address.h"
#include "real/plumbctl/table.h"

namespace plumbline::ctl::ring {
namespace {

using Fate = http1::Reply::Fate;
using Json = nlohmann::ordered_json;

// For an answer to a read, before the next server is asked.
constexpr Duration kReadPatience = seconds(1);

http1::Reply ask_server(Yield& yield, Session& session, const Address& server,
                        http1::Request request, Instant limit) {
  session.add_token(request);
  return http1::ask(yield, session.world(), server, request, std::min(limit, session.deadline()));
}

// The next server is asked if the one before has certainly changed nothing.
http1::Reply ask_one(Session& session, const http1::Request& request) {
  const bool reads = request.method == "GET";
  std::size_t server = 0;
  const Retry retry{.server = server,
                    .servers = session.servers().size(),
                    .may_repeat = reads,
                    .deadline = session.deadline(),
                    .patience = reads ? std::optional(kReadPatience) : std::nullopt};
  http1::Reply reply;
  session.run([&](Yield& yield) {
    retry.run(yield, session.world(), [&](Instant limit) -> Retry::Attempt {
      const http1::Reply next =
          ask_server(yield, session, session.servers()[server], request, limit);
      // A server that has received the request counts for more than one that cannot be reached.
      if (next.fate != Fate::kNotSent) reply = next;
      if (http1::leaves_doubt(next)) return {Retry::kUnknown};
      return {next.fate == Fate::kNotSent || next.status == 503 ? Retry::kFailed
                                                                : Retry::kAnswered};
    });
  });
  return reply;
}

Answer answer_to(const http1::Request& request, const http1::Reply& reply) {
  const bool reads = request.method == "GET";
  if (reply.fate == Fate::kNotSent) return {Outcome::kUnreachable, "no server can be reached"};
  if (reply.fate == Fate::kSilent) {
    if (reads) return {Outcome::kUnreachable, "no server answered in time"};
    return {Outcome::kUnknown, kAnswerLost};
  }
  // Any server answers an unknown path with 404, so only the ring's own words make a key absent.
  const std::string message = message_in(reply);
  if (reply.status == 404 && message != "the key has no value" &&
      !message.ends_with("is no member"))
    return {Outcome::kRefused, "this server is no node of a ring; correct --servers"};
  if (http1::leaves_doubt(reply)) {
    if (reads) return {Outcome::kUnreachable, message_in(reply)};
    return {Outcome::kUnknown, message_in(reply) + (reply.status == 504 ? "" : kMayHaveEffect)};
  }
  switch (reply.status) {
    case 200: return {Outcome::kDone, {}};
    case 404: return {Outcome::kAbsent, message_in(reply)};
    case 503: return {Outcome::kUnreachable, message_in(reply)};
    default: return {Outcome::kRefused, message_in(reply)};
  }
}

Answer ask(Session& session, const http1::Request& request) {
  return answer_to(request, ask_one(session, request));
}

std::string path_of(const Bytes& key) { return "/kv/" + encode_percent(key); }

class RingKeys final : public Keys {
 public:
  explicit RingKeys(Session& session) : session_(session) {}

  Answer get(const Bytes& key, bool stale) override {
    if (stale)
      return {Outcome::kUsage, "a hash ring reads from a quorum always; leave out --stale"};
    const http1::Request request{.method = "GET", .path = path_of(key)};
    const http1::Reply reply = ask_one(session_, request);
    Answer answer = answer_to(request, reply);
    if (answer.outcome != Outcome::kDone) return answer;
    answer.value = decode_base64(text_in(parse_json_text<Json>(reply.body), "value"));
    if (!answer.value) return {Outcome::kRefused, "the server's answer has no value in Base64"};
    return answer;
  }
  Answer put(const Bytes& key, const Bytes& value) override {
    Json object = {{"key", key}, {"value", encode_base64(value)}};
    const std::string body = dump_json_lossy(object);
    if (text_in(parse_json_or_throw<Json>(body), "key") != key) {
      return {Outcome::kUsage, "a hash ring takes only keys in UTF-8"};
    }
    return ask(session_, {.method = "POST", .path = "/kv", .body = body});
  }
  Answer remove(const Bytes& key) override {
    return ask(session_, {.method = "DELETE", .path = path_of(key)});
  }
  Answer compare_and_swap(const Bytes&, const std::optional<Bytes>&, const Bytes&) override {
    return {Outcome::kUsage, "a hash ring cannot compare and swap; the four other stores can"};
  }

 private:
  Session& session_;
};

}  // namespace

std::string message_in(const http1::Reply& reply) {
  const Json object = parse_json_text<Json>(reply.body);
  if (object.is_object() && object.contains("message") && object["message"].is_string()) {
    return object["message"];
  }
  return "a server has answered with HTTP status " + std::to_string(reply.status);
}

std::string text_in(const Json& object, const char* name) {
  if (!object.is_object() || !object.contains(name)) return "-";
  return object[name].is_string() ? object[name].get<std::string>() : dump_json(object[name]);
}

std::unique_ptr<Keys> keys(const Store& store) { return std::make_unique<RingKeys>(store.session); }

Report list_members(const Store& store) {
  const http1::Request request{.method = "GET", .path = "/status"};
  const http1::Reply reply = ask_one(store.session, request);
  const Answer answer = answer_to(request, reply);
  if (answer.outcome != Outcome::kDone) return {answer.outcome, answer.message};
  const Json object = parse_json_text<Json>(reply.body);
  if (!object.contains("members")) return {Outcome::kRefused, "the server is no node of a ring"};
  const std::vector<std::string> columns = {"node", "name", "weight", "state", "reachable"};
  std::vector<std::vector<std::string>> rows{columns};
  for (const Json& member : object["members"]) {
    rows.emplace_back();
    for (const std::string& name : columns) rows.back().push_back(text_in(member, name.c_str()));
  }
  Report report{Outcome::kDone, table(rows)};
  report.fields["members"] = object["members"];
  return report;
}

Report remove_member(const Store& store, const MemberName& asked) {
  const std::string number = std::to_string(asked.node);
  const Answer answer = ask(
      store.session,
      {.method = "DELETE", .path = "/members/" + number, .query = asked.force ? "force=true" : ""});
  if (answer.outcome == Outcome::kAbsent) return {Outcome::kRefused, answer.message};
  if (answer.outcome != Outcome::kDone) return {answer.outcome, answer.message};
  return {Outcome::kDone,
          "Node " + number + " leaves. Stop it when `plumbctl members` no longer lists it.\n"};
}

Cluster refuse_group(const Store& /*store*/) {
  throw Failure{Outcome::kUsage,
                "a hash ring has no leader, and a node joins it by `plumbd ring --join-to`"};
}

}  // namespace plumbline::ctl::ring
