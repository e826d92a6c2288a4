// Requests about the whole store: namespaces, statistics, tokens and backups.

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "scenarios/stores/controller/api/operations.h"

namespace plumbline::scenarios::api {
namespace {

constexpr std::size_t kUncompressedBytesMax = 1024;
constexpr std::size_t kHotKeysMax = 10;

// Where the store has a choice, the result follows `shown`.
json usage_at(const Model& model, Index index, const std::string& space, const json& shown) {
  const State& state = model.at(index);
  const std::vector<const Version*> keys = model.list(space, state.revision);
  std::uint64_t bytes = 0;
  std::uint64_t compressible = 0;
  for (const Version* const version : keys) {
    const std::size_t size = version->value->data.size();
    bytes += version->key.size() + size;
    if (size > kUncompressedBytesMax) compressible += size - 1;
  }
  const auto between = [&](const char* name, std::uint64_t least, std::uint64_t most) {
    return std::clamp(shown.is_object() ? shown.value(name, least) : least, least, most);
  };
  const Revision changed = model.last_change(space, state.revision);
  return {
      {"namespace", space},
      {"keys", keys.size()},
      {"bytes", bytes},
      {"storedBytes", between("storedBytes", bytes - compressible, bytes)},
      {"revision", between("revision", changed.value, std::max(changed, state.forgotten).value)}};
}

// Each page of the list may show another state. `shown` is null if the list lacks the namespace.
void check_listed_space(Caller& caller, const Exchange& exchange, const std::string& space,
                        const json& shown) {
  const Claim claim{exchange.claim.secret, Needs::kRead, space};
  if (!shown.is_null() && !caller.audit.was_allowed(exchange.from, claim))
    caller.object(kRights, exchange, "shows " + space + ", which its token may not read");
  caller.expect(exchange, shown, [&](Index index) -> json {
    if (shown.is_null() && caller.audit.refusal_at(index, claim) != 0) return {};
    json usage = usage_at(caller.model, index, space, shown);
    if (usage["keys"] == 0) return {};
    return shown.is_string() ? shown : usage;
  });
}

void check_hot_keys(Caller& caller, const Exchange& exchange, const json& keys, bool are_written) {
  std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
  for (const json& hot : keys) {
    const std::string space = hot.at("namespace");
    const std::string key = hot.at("key");
    const std::uint64_t count = hot.at("count");
    if (!caller.audit.was_allowed(exchange.from, {exchange.claim.secret, Needs::kRead, space}))
      caller.object(kRights, exchange, "shows a key of " + space + ", which it may not read");
    const bool is_invented =
        are_written && !caller.model.last_version(space, key, caller.model.now().revision);
    if (count == 0 || count > most || keys.size() > kHotKeysMax || is_invented)
      caller.object(kAnswers, exchange, "has the wrong ranking " + shorten(dump_json(keys)));
    most = count;
  }
}

}  // namespace

void read_usage(Caller& caller) {
  const Claim claim = caller.draw_claim(Needs::kRead);
  Exchange exchange{claim, {"GET", path_of("/v1/stats/", claim.space)}};
  if (!caller.send_allowed(exchange)) return;
  const json shown = exchange.body();
  caller.expect(exchange, shown,
                [&](Index index) { return usage_at(caller.model, index, claim.space, shown); });
  const Revision revision = exchange.revision_in("plum-revision");
  for (const Version* const counted : caller.model.list(claim.space, revision))
    caller.expect_unexpired(exchange, *counted);
}

void list_spaces(Caller& caller) {
  const bool with_sizes = caller.one_in(2);
  Exchange exchange{caller.draw_claim(Needs::kToken), {"GET", with_sizes ? "/v1/stats" : "/v1/kv"}};
  if (!caller.send_allowed(exchange)) return;
  const json body = exchange.body();
  std::map<std::string, json> shown;
  for (const json& one : body.at("namespaces")) {
    const std::string name = with_sizes ? one.at("namespace") : one;
    if (!shown.empty() && name <= shown.rbegin()->first)
      caller.object(kAnswers, exchange, "shows " + name + " twice, or out of order");
    shown[name] = one;
  }
  for (const std::string& space : caller.model.spaces()) shown.try_emplace(space);
  for (const auto& [space, one] : shown) check_listed_space(caller, exchange, space, one);
  if (!with_sizes) return;
  check_hot_keys(caller, exchange, body.at("mostRead"), /*are_written=*/false);
  check_hot_keys(caller, exchange, body.at("mostWritten"), /*are_written=*/true);
}

void list_tokens(Caller& caller) {
  Exchange exchange{caller.draw_claim(Needs::kAdmin), {"GET", "/v1/tokens"}};
  if (!caller.send_allowed(exchange)) return;
  caller.expect(exchange, exchange.body().at("tokens"), [&](Index index) {
    json tokens = json::array();
    for (const auto& [name, token] : *caller.model.at(index).tokens)
      tokens.push_back({{"name", name}, {"rights", rights_to_json(token)}});
    return tokens;
  });
}

// The end of the run restores the last one.
void download_backup(Caller& caller) {
  Exchange exchange{caller.draw_claim(Needs::kAdmin), {"GET", "/v1/backup"}};
  exchange.wait = seconds(1);
  if (!caller.send_allowed(exchange)) return;
  if (caller.expect(exchange, exchange.reply.status, [](Index) { return json(200); }))
    caller.audit.backup = {exchange.from, caller.model.last(), std::move(exchange.reply.body)};
}

}  // namespace plumbline::scenarios::api
