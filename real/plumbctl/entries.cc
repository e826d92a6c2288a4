#include "real/plumbctl/entries.h"

#include <utility>

#include "nodes/base/base64.h"
#include "real/plumbctl/progress.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"

namespace plumbline::ctl::entries {

using Json = Remote::Json;

Json to_json(const Bytes& key, const std::optional<Bytes>& value, const KeyOptions& options) {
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

namespace {

Answer read(Remote& remote, const Bytes& key, std::optional<std::int64_t> revision) {
  Json arguments = {{"key", encode_base64(key)}};
  if (revision) arguments["revision"] = *revision;
  const Json entry = remote.read("entry", arguments);
  if (entry.contains("deleted")) return {Outcome::kAbsent, "the key has no value"};
  return {.revision = entry.at("revision").get<std::uint64_t>(),
          .value = bytes_in(entry, "value"),
          .type = entry.value("type", "")};
}

Answer write(Remote& remote, const Bytes& key, const std::optional<Bytes>& value,
             const KeyOptions& options) {
  const Json answer =
      remote.change("write", {{"writes", Json::array({to_json(key, value, options)})}});
  if (answer.at("saved") == true) return {.revision = answer.at("revision").get<std::uint64_t>()};
  return {Outcome::kRefused,
          "the key does not have revision " + std::to_string(options.if_revision.value_or(0)) +
              (remote.kind().has_history ? "; `plumbctl history` shows what has changed"
                                         : "; read it again")};
}

class EntryKeys final : public Keys {
 public:
  EntryKeys(const Store& store, const CommonFlags& flags, KeyOptions options)
      : remote_(store, flags), options_(std::move(options)) {
    if (options_.if_revision && !store.kind->has_revisions)
      throw Failure{Outcome::kRefused, kNoRevisions};
  }

  Answer get(const Bytes& key, bool /*stale*/) override {
    return read(remote_, key, options_.revision);
  }
  Answer put(const Bytes& key, const Bytes& value) override {
    return write(remote_, key, value, options_);
  }
  Answer remove(const Bytes& key) override { return write(remote_, key, std::nullopt, options_); }
  Answer compare_and_swap(const Bytes& key, const std::optional<Bytes>& expected,
                          const Bytes& value) override {
    KeyOptions options = options_;
    for (;;) {
      const Answer present = read(remote_, key, std::nullopt);
      if (present.value != expected) {
        return {Outcome::kRefused, "the key has another value", present.revision, present.value};
      }
      if (options_.type.empty()) options.type = present.type;
      options.if_revision = static_cast<std::int64_t>(present.revision);
      const Answer written = write(remote_, key, value, options);
      if (written.outcome == Outcome::kDone) return written;
    }
  }

 private:
  Remote remote_;
  const KeyOptions options_;
};

}  // namespace

std::unique_ptr<Keys> keys(const Store& store, const CommonFlags& flags,
                           const KeyOptions& options) {
  return std::make_unique<EntryKeys>(store, flags, options);
}

Answer restore(Remote& remote, const Bytes& key, KeyOptions options) {
  const std::int64_t revision = *options.revision;
  const Answer old = read(remote, key, revision);
  if (!old.value) {
    return {Outcome::kAbsent, "the key had no value at revision " + std::to_string(revision)};
  }
  options.type = old.type;
  return write(remote, key, old.value, options);
}

Report remove_prefix(Remote& remote, const Bytes& prefix) {
  Json arguments = {{"prefix", encode_base64(prefix)}};
  if (remote.kind().has_history) {
    const Json now = remote.read("changes", arguments);
    arguments["revision"] = now.at("revision");
  }
  Progress progress;
  std::uint64_t deleted = 0;
  try {
    for (Json step = {{"next", ""}}; step.contains("next");) {
      arguments["after"] = step["next"];
      step = remote.remove("delete-prefix", arguments);
      deleted += step.at("deleted").get<std::uint64_t>();
      progress.show("deleted " + std::to_string(deleted) + " keys");
    }
  } catch (const Failure& failure) {
    throw after_changes(failure, deleted);
  }
  return {.text = "keys deleted: " + std::to_string(deleted) + "\n",
          .fields = {{"deleted", deleted}}};
}

}  // namespace plumbline::ctl::entries
