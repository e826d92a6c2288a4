#include "scenarios/stores/controller/api/caller.h"

#include <algorithm>
#include <array>
#include <limits>

#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/controller/grpc_requests.h"

namespace plumbline::scenarios::api {
namespace {

using namespaces::Type;

// A member gives up after 4 s, and its reason is judged too.
constexpr Duration kLongPatience = seconds(5);
constexpr std::uint64_t kRareSpaces = 40;

std::string first_difference(const json& shown, const json& expected) {
  if (shown.is_array() && expected.is_array()) {
    const auto [one, other] =
        std::mismatch(shown.begin(), shown.end(), expected.begin(), expected.end());
    return first_difference(one == shown.end() ? json() : *one,
                            other == expected.end() ? json() : *other);
  }
  return "shows " + shorten(dump_json_lossy(shown)) + ", but the model has " +
         shorten(dump_json_lossy(expected));
}

}  // namespace

void Exchange::add_parameter(const char* name, const std::string& value) {
  if (!request.query.empty()) request.query += '&';
  request.query += name + ("=" + encode_percent(value));
}

void Exchange::add_parameter(const char* name, std::uint64_t value) {
  add_parameter(name, std::to_string(value));
}

Revision Exchange::revision_in(const char* header) const {
  std::string text = reply.header(header);
  std::erase(text, '"');
  return Revision(parse_number<std::uint64_t>(text).value_or(0));
}

std::string path_of(const char* route, const std::string& space, const std::string& key) {
  const std::string path = route + encode_percent(space);
  return key.empty() ? path : path + "/" + (key == "k/1" ? key : encode_percent(key));
}

json value_to_json(const std::optional<namespaces::Value>& value) {
  constexpr std::array kTypes = {"string", "int", "double", "bool", "bytes"};
  json members;
  members["type"] = value ? kTypes.at(static_cast<std::size_t>(value->type)) : "deleted";
  if (!value) return members;
  members["value"] = value->type == Type::kBytes ? encode_base64(value->data) : value->data;
  return members;
}

json rights_to_json(const access::Token& token) {
  json rights = json::array();
  for (const auto& [names, read, write] : token.permissions) {
    const std::string kind = names.end.empty() ? "namespace" : "prefix";
    rights.push_back({{kind, names.key}, {"read", read}, {"write", write}});
  }
  return rights;
}

// Each has the shortest length that is allowed.
std::string Caller::secret(std::uint64_t number) {
  return "!a~drawn-secret" + std::to_string(number);
}

Caller::Caller(Yield& own, const ClientContext& client, std::uint64_t seed)
    : yield(own), context(client), audit(*audit_of(client)), model(audit.model()), state_(seed) {
  server = context.servers[below(context.servers.size())];
  const bool is_patient = one_in(10) && !context.faults_over;
  patience = is_patient ? kLongPatience : milliseconds(context.slot.spec.attempt_ms.low);
}

Claim Caller::draw_claim(Needs needs) {
  Claim claim{.needs = needs, .space = draw_space()};
  if (needs == Needs::kRead && one_in(5)) {
    const std::vector<std::string> all = model.spaces();
    if (!all.empty()) claim.space = all[below(all.size())];
  }
  claim.secret = draw_secret(claim);
  return claim;
}

std::string Caller::draw_secret(const Claim& claim) {
  if (one_in(40)) return "";
  if (one_in(5)) return secret(below(kSecrets));
  for (std::uint64_t tries = 0; tries < kSecrets; ++tries) {
    std::string drawn = secret(below(kSecrets));
    // A member that lags may still know a right that the token had a short time ago.
    const Index index = model.last() - (one_in(4) ? below(std::min<Index>(model.last(), 30)) : 0);
    if (audit.refusal_at(index, {drawn, claim.needs, claim.space}) == 0) return drawn;
  }
  return audit.options().admin_token;
}

std::string Caller::draw_space() {
  if (one_in(6)) return "rare" + std::to_string(below(kRareSpaces));
  return one_of({"api", "api", "api", "api", "api/ü", "api/ü", "api%2Fü", "apj"});
}

std::string Caller::draw_key(const std::string& space) {
  if (one_in(200)) return std::string(namespaces::kNameBytesMax, 'k');
  if (one_in(3)) {
    const std::vector<const Version*> all = model.list(space, model.now().revision);
    if (!all.empty()) return all[below(all.size())]->key;
  }
  return one_of({"k", "k", "k", "k/1", "k/1", "k\x01", "k_", "K", "keys", "batch", "k%\"ü +?"});
}

namespaces::Value Caller::draw_value() {
  using Limits = std::numeric_limits<std::int64_t>;
  const std::int64_t number = static_cast<std::int64_t>(below(2'000'000)) - 1'000'000;
  std::string text = std::to_string(number);
  const auto longest = static_cast<std::uint64_t>(context.slot.spec.value_bytes.low);
  const std::uint64_t size =
      one_in(6) ? below(longest + 1) : one_of<std::uint64_t>({0, 8, 9, 10, 1024, 1025});
  switch (below(8)) {
    case 0: return {Type::kBool, one_of({"true", "false"})};
    case 1: return {Type::kDouble, one_of({"1", "+.5", "-2.", "1e-7", "2.5E+30", "-inf", "nan"})};
    case 2: return {Type::kString, text + "\r\n\"\\ü" + '\0'};
    case 3: text.resize(size, ','); return {Type::kString, text};
    case 4:
      for (text.clear(); text.size() < size;) text += static_cast<char>(bits());
      return {Type::kBytes, text};
    case 5: return {Type::kInt, std::to_string(one_of({Limits::max() - 1, Limits::min(), number}))};
    default: return {Type::kInt, text};
  }
}

Revision Caller::draw_revision() {
  const std::uint64_t newest = model.now().revision.value;
  const std::uint64_t oldest = model.now().forgotten.value;
  const auto near = [&](std::uint64_t revision, std::uint64_t distance) {
    return Revision(revision + 1 - std::min(revision + 1, below(distance)));
  };
  switch (below(8)) {
    case 0: return Revision(below(300));
    case 1:
    case 2: return near(oldest, 4);
    case 3: return near(newest, 3);
    case 4: return near(newest, 20);
    default: return Revision(oldest + below(newest - oldest + 1));
  }
}

void Caller::sleep(Duration time) {
  context.world.tasks.sleep_until(yield, context.world.clock.now() + time);
}

void Caller::prepare(Exchange& exchange) {
  if (!exchange.claim.secret.empty()) {
    exchange.request.headers.emplace_back(
        "authorization", one_of({"Bearer ", "Bearer ", "bEARER  "}) + exchange.claim.secret);
  }
  exchange.from = model.last();
  exchange.began = audit.simulation().now();
}

bool Caller::send(Exchange& exchange) {
  prepare(exchange);
  const auto ask = exchange.by_grpc ? ask_by_grpc : http1::ask;
  const Duration sending = sending_time(context.scenario, exchange.request.body.size());
  exchange.reply = ask(yield, context.world, server.address, exchange.request,
                       deadline() + sending + exchange.wait);
  const int status = exchange.reply.status;
  if (status == 500 && !audit.has_disk_faults())
    object(kAnswers, exchange, "reports damage, but no disk has a fault");
  if (status == 504 && exchange.request.method == "GET")
    object(kAnswers, exchange, "reports an unknown outcome of a read");
  const bool denies_effect = exchange.reply.header("plum-executed") == "no";
  if (!exchange.by_grpc && (status == 503 || status == 504) && denies_effect != (status == 503))
    object(kAnswers, exchange, "has a header Plum-Executed that contradicts its status");
  was_served = status != 0 && status < 500;
  return was_served;
}

bool Caller::send_allowed(Exchange& exchange) {
  if (!send(exchange)) return false;
  const int status = exchange.reply.status;
  audit.check_refusal(exchange.from, exchange.claim, exchange.request, status);
  return status != 401 && status != 403;
}

bool Caller::expect(const Exchange& exchange, const json& shown,
                    const std::function<json(Index)>& expected) {
  for (Index index = exchange.from; index <= model.last(); ++index) {
    if (expected(index) != shown) continue;
    if (!audit.was_allowed(exchange.from, exchange.claim, model.at(index).revision))
      object(kRights, exchange,
             "was served, but \"" + exchange.claim.secret + "\" lacks the right");
    return true;
  }
  expect_equal(exchange, shown, expected(exchange.from));
  return false;
}

void Caller::expect_equal(const Exchange& exchange, const json& shown, const json& expected) {
  if (shown != expected) object(kAnswers, exchange, first_difference(shown, expected));
}

void Caller::expect_unexpired(const Exchange& exchange, const Version& shown) {
  if (shown.ttl == Duration() || shown.revision > model.at(exchange.from).revision) return;
  if (shown.expires_at < audit.expired_at(exchange.began))
    object(kClock, exchange, "shows the key " + shorten(shown.key) + " after its TTL");
}

void Caller::object(const char* property, const Exchange& exchange, const std::string& problem) {
  context.recorder.object(property, describe(exchange.request) +
                                        (exchange.by_grpc ? " by gRPC" : "") + " at " +
                                        server.address.host + " (status " +
                                        std::to_string(exchange.reply.status) + ") " + problem);
}

}  // namespace plumbline::scenarios::api
