#include "real/ctl/entries.h"

#include "network/http1/path.h"
#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"

namespace plumbline::ctl::entries {

using Json = Remote::Json;

Json to_json(const Bytes& key, const std::optional<Bytes>& value, const Options& options) {
  Json object = {{"key", encode_base64(key)}};
  if (value) {
    object["value"] = encode_base64(*value);
  } else {
    object["delete"] = true;
  }
  if (!options.type.empty()) object["type"] = options.type;
  if (options.ttl != 0) object["ttl"] = options.ttl;
  if (options.keeps_ttl) object["keepTtl"] = true;
  if (options.if_revision) object["ifRevision"] = *options.if_revision;
  return object;
}

Answer get(Remote& remote, const Bytes& key, std::optional<std::int64_t> revision) {
  Json arguments = {{"key", encode_base64(key)}};
  if (revision) arguments["revision"] = *revision;
  const Json entry = remote.read("entry", arguments);
  if (entry.contains("deleted")) return {Outcome::kAbsent, "the key has no value"};
  return {.revision = entry.at("revision").get<std::uint64_t>(),
          .value = bytes_in(entry, "value"),
          .type = entry.value("type", "")};
}

Answer write(Remote& remote, const Bytes& key, const std::optional<Bytes>& value,
             const Options& options) {
  const Json answer =
      remote.change("write", {{"writes", Json::array({to_json(key, value, options)})}});
  if (answer.at("saved") == true) return {.revision = answer.at("revision").get<std::uint64_t>()};
  return {Outcome::kRefused, "the key does not have revision " +
                                 std::to_string(options.if_revision.value_or(0)) +
                                 "; `plumbctl history` shows what has changed"};
}

Answer compare_and_swap(Remote& remote, const Bytes& key, const std::optional<Bytes>& expected,
                        const Bytes& value, Options options) {
  const bool keeps_type = options.type.empty();
  for (;;) {
    const Answer present = get(remote, key);
    if (present.value != expected) {
      return {Outcome::kRefused, "the key has another value", present.revision, present.value};
    }
    if (keeps_type) options.type = present.type;
    options.if_revision = static_cast<std::int64_t>(present.revision);
    const Answer written = write(remote, key, value, options);
    if (written.outcome == Outcome::kDone) return written;
  }
}

Answer restore(Remote& remote, const Bytes& key, std::int64_t revision, Options options) {
  const Answer old = get(remote, key, revision);
  if (!old.value) {
    return {Outcome::kAbsent, "the key had no value at revision " + std::to_string(revision)};
  }
  options.type = old.type;
  return write(remote, key, old.value, options);
}

Answer increment(Remote& remote, const std::optional<std::string>& space, const Bytes& key,
                 std::int64_t delta) {
  if (!remote.is_controller())
    return {Outcome::kRefused, "only a controller can increment; use cas"};
  if (!space) return {Outcome::kUsage, kNeedsNamespace};
  const http1::Reply reply = remote.change_controller(
      "/v1/increment/" + http1::encode_percent(*space) + "/" + http1::encode_percent(key),
      {{"delta", delta}});
  return {.revision = parse_number<std::uint64_t>(reply.header("plum-revision")).value_or(0),
          .value = Json::parse(reply.body).at("value").get<std::string>()};
}

Report remove_prefix(Remote& remote, const Bytes& prefix) {
  Json arguments = {{"prefix", encode_base64(prefix)}};
  const Json now = remote.read("changes", arguments);
  arguments["revision"] = now.at("revision");
  std::uint64_t deleted = 0;
  try {
    for (Json step = {{"next", ""}}; step.contains("next");) {
      arguments["after"] = step["next"];
      step = remote.change("delete-prefix", arguments);
      deleted += step.at("deleted").get<std::uint64_t>();
    }
  } catch (const Failure& failure) {
    throw after_changes(failure, deleted);
  }
  return {.text = "keys deleted: " + std::to_string(deleted) + "\n",
          .fields = {{"deleted", deleted}}};
}

}  // namespace plumbline::ctl::entries
