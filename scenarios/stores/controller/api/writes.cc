// A client draws a command, and sends it as a request. The log must then have exactly this command,
// and the answer must be that of the model.

#include <algorithm>
#include <limits>
#include <utility>

#include "nodes/base/hex.h"
#include "scenarios/stores/controller/api/operations.h"

namespace plumbline::scenarios::api {
namespace {

using namespaces::Command;
using namespaces::Item;

std::int64_t draw_ttl_ms(Caller& caller) {
  if (!caller.one_in(3)) return 0;
  return caller.one_of<std::int64_t>({1, 30, 120, 400, 1000, 3000, 9000, namespaces::kTtlMsMax});
}

// Most conditions hold, unless another client writes the key first.
void draw_conditions(Caller& caller, const std::string& space, Item& item) {
  const Revision at = caller.one_in(4) ? caller.draw_revision() : caller.model.now().revision;
  const Version* const seen = caller.model.find(space, item.key, at);
  if (caller.one_in(5)) item.if_revision = seen ? seen->revision : Revision();
  if (caller.one_in(40)) item.if_revision = at;
  if (caller.one_in(seen ? 7 : 25))
    item.expected = seen ? value_to_json(seen->value).value("value", "") : "";
}

json item_to_json(Caller& caller, const Item& item) {
  json body = item.value ? value_to_json(item.value) : json::object();
  if (item.value && item.value->type == namespaces::Type::kString && caller.one_in(2))
    body.erase("type");
  // A client may send back what it has read.
  if (item.value && caller.one_in(20))
    body.update({{"namespace", "other"}, {"key", "other"}, {"updatedAt", 1}, {"revision", 1}});
  if (item.ttl_ms != 0) {
    const bool in_seconds = item.ttl_ms % 1000 == 0 && caller.one_in(2);
    body[in_seconds ? "ttl" : "ttlMs"] = item.ttl_ms / (in_seconds ? 1000 : 1);
  }
  if (item.delta && *item.delta != 1) body["delta"] = *item.delta;
  if (item.restore) body["revision"] = item.restore->value;
  if (item.if_revision) body["ifRevision"] = item.if_revision->value;
  if (item.expected) body["expected"] = *item.expected;
  return body;
}

http1::Request single_request(Caller& caller, const std::string& space, Item item) {
  http1::Request request{item.value ? "PUT" : "DELETE", path_of("/v1/kv/", space, item.key)};
  if (item.delta) request = {"POST", path_of("/v1/increment/", space, item.key)};
  if (item.restore) request = {"POST", path_of("/v1/restore/", space, item.key)};
  if (item.if_exists) request.headers.emplace_back("If-Match", "*");
  if (item.if_revision && caller.one_in(2)) {
    const std::string tag = std::to_string(std::exchange(item.if_revision, {})->value);
    const std::string quotes = caller.one_in(4) ? "" : "\"";
    request.headers.emplace_back(tag == "0" ? "If-None-Match" : "If-Match",
                                 tag == "0" ? "*" : quotes + tag + quotes);
  }
  if (const json body = item_to_json(caller, item); !body.empty()) request.body = dump_json(body);
  return request;
}

http1::Request batch_request(Caller& caller, const Command& command) {
  json body;
  for (const Item& item : command.writes) {
    json& added = body["items"].emplace_back(item_to_json(caller, item));
    added["key"] = item.key;
    if (!item.value || caller.one_in(10)) added["delete"] = !item.value;
  }
  return {.method = "POST",
          .path = path_of("/v1/kv/", command.space, "batch"),
          .body = dump_json(body, caller.one_in(4) ? 1 : -1)};
}

bool is_entry_of(const Audit::Entry& entry, const Command& command) {
  if (command.kind == Command::Kind::kOpenSession) return true;
  return entry.attempt.session == command.attempt.session && entry.nonce == command.nonce &&
         entry.attempt.sequence == command.attempt.sequence &&
         entry.attempt.first_unfinished == command.attempt.first_unfinished;
}

// Returns the entry of the command if it has succeeded.
std::optional<Index> execute(Caller& caller, Exchange& exchange, Command& command) {
  Audit& audit = caller.audit;
  command.caller = audit.caller_of(exchange.claim.secret);
  audit.permit(command);
  caller.send(exchange);
  const int status = exchange.reply.status == 204 ? 200 : exchange.reply.status;
  if (status != 0 && status != 200 && status != 504) audit.withdraw(command);
  if (!caller.was_served) return std::nullopt;

  if (status == 200 && caller.model.now().clock < audit.expired_at(exchange.began))
    caller.object(kClock, exchange, "was executed by a clock that is behind");
  const std::uint64_t fingerprint = fingerprint_of(command);
  const bool has_revision = command.kind == Command::Kind::kWrite && status != 403;
  const Revision revision = exchange.revision_in(status == 200 ? "etag" : "plum-revision");
  std::string problem = "was answered, but the log has no such command";
  for (Index index = exchange.from + 1; index <= caller.model.last(); ++index) {
    const Audit::Entry& entry = audit.entry(index);
    if (entry.fingerprint != fingerprint || !is_entry_of(entry, command)) continue;
    if (entry.answer.status == status && (!has_revision || entry.answer.revision == revision))
      return status == 200 ? std::optional(index) : std::nullopt;
    problem = "has revision " + std::to_string(revision.value) + ", but the model answers " +
              std::to_string(entry.answer.status) + " at revision " +
              std::to_string(entry.answer.revision.value);
  }
  audit.check_refusal(exchange.from, exchange.claim, exchange.request, status);
  if (status != 401 && status != 403) caller.object(kAnswers, exchange, problem);
  return std::nullopt;
}

bool send_write(Caller& caller, Audit::Sent sent) {
  Command& command = sent.command;
  const Item& item = command.writes.front();
  const bool fits_batch = !item.delta && !item.restore && !item.if_exists;
  const bool is_batch = command.writes.size() > 1 || (fits_batch && caller.one_in(8));
  Exchange exchange{
      {sent.secret, Needs::kWrite, command.space},
      is_batch ? batch_request(caller, command) : single_request(caller, command.space, item)};
  if (const auto& [id, sequence, first] = command.attempt; id) {
    exchange.request.headers.emplace_back(
        "Plum-Session", std::to_string(id.value) + "-" + hex16(command.nonce) + "," +
                            std::to_string(sequence.value) + ", " + std::to_string(first.value));
  } else if (!is_batch && item.value && !item.if_revision && !item.if_exists && !item.expected) {
    exchange.by_grpc = caller.one_in(2);
  }
  const std::optional<Index> index = execute(caller, exchange, command);
  if (!index || exchange.by_grpc) return index.has_value();
  caller.expect_equal(exchange, exchange.reply.status,
                      exchange.request.method == "DELETE" ? 204 : 200);
  if (exchange.reply.status == 204) return true;
  json expected = {{"namespace", command.space}};
  expected[is_batch ? "count" : "key"] = is_batch ? json(command.writes.size()) : json(item.key);
  if (!is_batch && item.value) expected.update(value_to_json(item.value));
  if (item.delta)
    expected.update({{"type", "int"}, {"value", caller.audit.entry(*index).answer.sum}});
  caller.expect_equal(exchange, exchange.body(), expected);
  return true;
}

// A session is used for the whole run, even when its token is gone.
void send_new_write(Caller& caller, const Claim& claim, std::vector<Item> items) {
  Audit::Sent sent{claim.secret};
  std::vector<Audit::Sent>& sessions = caller.audit.sessions;
  if (!sessions.empty() && caller.one_in(3)) {
    Audit::Sent& session = sessions[caller.below(sessions.size())];
    auto& [id, sequence, first] = session.command.attempt;
    sequence = sequence.next();
    first = Sequence(1 + caller.below(sequence.value));
    sent = session;
  }
  sent.command.space = claim.space;
  sent.command.writes = std::move(items);
  if (sent.command.attempt.session) caller.audit.session_writes.push_back(sent);
  send_write(caller, std::move(sent));
}

access::Permission draw_permission(Caller& caller) {
  access::Permission permission{{caller.draw_space()}, !caller.one_in(3), !caller.one_in(3)};
  if (caller.one_in(2)) {
    const std::string prefix = caller.one_of({"", "ap", "api", "api/", "rare1", "shared/"});
    permission.keys = {prefix, prefix + '\xff'};
  }
  return permission;
}

}  // namespace

std::vector<Item> draw_items(Caller& caller, const std::string& space) {
  std::vector<Item> items(1 + caller.below(5));
  const bool only_puts = caller.one_in(3);
  for (Item& item : items) {
    item.key = caller.draw_key(space);
    if (only_puts || !caller.one_in(3)) item.value = caller.draw_value();
    if (item.value) item.ttl_ms = draw_ttl_ms(caller);
    if (!only_puts) draw_conditions(caller, space, item);
  }
  return items;
}

void write_key(Caller& caller) {
  using Limits = std::numeric_limits<std::int64_t>;
  const Claim claim = caller.draw_claim(Needs::kWrite);
  Item item = draw_items(caller, claim.space).front();
  if (caller.one_in(3)) {
    item.value.reset();
    item.ttl_ms = 0;
    if (caller.one_in(2)) {
      item.delta = caller.one_of<std::int64_t>({1, 1, 2, 0, -1, -7, Limits::max(), Limits::min()});
    } else {
      item.restore = caller.draw_revision();
    }
  }
  item.if_exists = !item.if_revision && caller.one_in(8);
  send_new_write(caller, claim, {item});
}

void write_batch(Caller& caller) {
  const Claim claim = caller.draw_claim(Needs::kWrite);
  send_new_write(caller, claim, draw_items(caller, claim.space));
}

void write_many_keys(Caller& caller) {
  const Claim claim = caller.draw_claim(Needs::kWrite);
  const auto keys = static_cast<std::uint64_t>(caller.context.slot.spec.keys.low);
  const bool deletes = caller.one_in(4);
  const std::int64_t ttl_ms = deletes ? 0 : draw_ttl_ms(caller);
  const std::uint64_t step = 1 + caller.below(2);
  std::vector<Item> items;
  for (std::uint64_t i = caller.one_in(2) ? 0 : caller.below(keys); i < keys; i += step) {
    Item& item = items.emplace_back(Item{.key = "k" + std::to_string(i), .ttl_ms = ttl_ms});
    if (!deletes) item.value = {namespaces::Type::kInt, std::to_string(caller.below(1000))};
  }
  send_new_write(caller, claim, std::move(items));
}

bool write_as_administrator(Caller& caller, const std::string& space, Item item) {
  return send_write(
      caller, {caller.audit.options().admin_token, {.space = space, .writes = {std::move(item)}}});
}

void open_session(Caller& caller) {
  Exchange exchange{caller.draw_claim(Needs::kWrite), {"POST", "/v1/sessions"}};
  exchange.claim.needs = Needs::kToken;
  Command command{.kind = Command::Kind::kOpenSession};
  if (!execute(caller, exchange, command)) return;
  const std::string name = exchange.body().value("session", "");
  for (Index index = exchange.from + 1; index <= caller.model.last(); ++index) {
    const std::uint64_t nonce = caller.audit.entry(index).nonce;
    if (name != std::to_string(index) + "-" + hex16(nonce)) continue;
    for (const Audit::Sent& other : caller.audit.sessions) {
      if (other.command.nonce == nonce && other.command.attempt.session.value == index)
        caller.object(kAnswers, exchange, "names a session that the store had before its restore");
    }
    caller.audit.sessions.push_back(
        {exchange.claim.secret, {.attempt = {SessionId(index)}, .nonce = nonce}});
    return;
  }
  caller.object(kAnswers, exchange, "names the session " + shorten(name) + ", which the log lacks");
}

void repeat_old_write(Caller& caller) {
  const std::vector<Audit::Sent>& old = caller.audit.session_writes;
  if (old.empty()) return open_session(caller);
  Audit::Sent sent = caller.one_in(3) ? old.back() : old[caller.below(old.size())];
  if (caller.one_in(5)) sent.secret = caller.draw_secret({"", Needs::kWrite, sent.command.space});
  if (caller.one_in(10)) ++sent.command.nonce;
  send_write(caller, std::move(sent));
}

// The store drops a session only after thousands of others. To the C++ client, this looks the same.
void end_session_of_cache(Caller& caller) {
  for (Index index = caller.model.last(); index > 0; --index) {
    const Audit::Entry& entry = caller.audit.entry(index);
    const auto is_drawn = [&](const Audit::Sent& own) { return own.command.nonce == entry.nonce; };
    if (!entry.attempt.session || entry.answer.status != 200) continue;
    if (std::ranges::any_of(caller.audit.sessions, is_drawn)) continue;
    const Sequence far = entry.attempt.sequence.plus(1'000'000);
    const Command command{.space = "api",
                          .writes = {{"absent"}},
                          .attempt = {entry.attempt.session, far, far},
                          .nonce = entry.nonce};
    send_write(caller, {caller.audit.options().admin_token, command});
    return;
  }
}

void change_token(Caller& caller) {
  Command command{.kind = Command::Kind::kRevokeToken};
  access::Token& token = command.token;
  token.name = caller.one_of({"one", "one/ü", "two", "three"});
  Exchange exchange{caller.draw_claim(Needs::kAdmin),
                    {"DELETE", path_of("/v1/tokens/", token.name)}};
  if (!caller.audit.options().admin_token.empty() && !caller.one_in(4)) {
    std::string secret = Caller::secret(caller.below(Caller::kSecrets));
    token.digest = access::digest_of(secret);
    const access::Token* const holder = caller.model.now().find_token(token.digest);
    if (holder != nullptr && !caller.one_in(3)) token.name = holder->name;
    command.kind = Command::Kind::kPutToken;
    do token.permissions.push_back(draw_permission(caller));
    while (!caller.one_in(2));
    exchange.request = {"PUT", path_of("/v1/tokens/", token.name)};
    exchange.request.body = dump_json(json{{"secret", secret}, {"rights", rights_to_json(token)}});
  }
  execute(caller, exchange, command);
}

}  // namespace plumbline::scenarios::api
