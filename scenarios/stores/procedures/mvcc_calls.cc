#include "scenarios/stores/procedures/mvcc_calls.h"

#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "scenarios/stores/procedures/values.h"

namespace plumbline::procedures {
namespace {

bool run_transaction(const Call& call, const char* kind, const nlohmann::json& requests) {
  nlohmann::json txn;
  for (const nlohmann::json& one : requests) txn["success"].emplace_back()[kind] = one;
  return send_json(call, "/v3/kv/txn", txn).status == 200;
}

}  // namespace

bool put_all(const Call& call, std::span<const std::string> keys, const std::string& value,
             std::int64_t lease) {
  nlohmann::json puts;
  for (const std::string& key : keys)
    puts.push_back(
        {{"key", encode_base64(key)}, {"value", encode_base64(value)}, {"lease", lease}});
  return run_transaction(call, "request_put", puts);
}

bool delete_all(const Call& call, std::span<const std::string> keys, Deletion how) {
  nlohmann::json deletes;
  if (how == Deletion::kSingleKeys) {
    for (const std::string& key : keys) deletes.emplace_back()["key"] = encode_base64(key);
  } else {
    deletes.push_back(
        {{"key", encode_base64(keys.front())}, {"range_end", encode_base64(keys.back() + '\0')}});
  }
  if (how != Deletion::kRange) return run_transaction(call, "request_delete_range", deletes);
  return send_json(call, "/v3/kv/deleterange", deletes.front()).status == 200;
}

// An earlier attempt may have granted it.
bool grant_lease(const Call& call, std::int64_t lease, Duration ttl) {
  const nlohmann::json grant{{"ID", lease}, {"TTL", ttl.ns / seconds(1).ns}};
  const int status = send_json(call, "/v3/lease/grant", grant).status;
  return status == 200 || status == 412;
}

bool revoke_lease(const Call& call, std::int64_t lease) {
  return send_json(call, "/v3/lease/revoke", {{"ID", lease}}).status == 200;
}

// A second compaction at the same revision is refused with 400.
bool compact_and_defragment(const Call& call) {
  const http1::Reply read = send_json(call, "/v3/kv/range", {{"key", encode_base64("none")}});
  if (read.status != 200) return false;
  const nlohmann::json revision = parse_json_text(read.body)["header"]["revision"];
  const int compacted = send_json(call, "/v3/kv/compaction", {{"revision", revision}}).status;
  return (compacted == 200 || compacted == 400) &&
         send_json(call, "/v3/maintenance/defragment", nlohmann::json::object()).status == 200;
}

}  // namespace plumbline::procedures
