#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "real/ctl/keys.h"
#include "real/ctl/remote.h"

// What keys.h has, for keys with a namespace, a type, a TTL or a history. Functions throw Failure.
namespace plumbline::ctl::entries {

struct Options {
  std::string type;
  std::int64_t ttl = 0;  // seconds
  bool keeps_ttl = false;
  std::optional<std::int64_t> if_revision;

  friend bool operator==(const Options&, const Options&) = default;
};

// One element of the member "writes". No value: the key is deleted.
Remote::Json to_json(const Bytes& key, const std::optional<Bytes>& value, const Options& options);

// Writes have the `options`. Reads are of the state at `revision`, and the revision of their answer
// is the one that wrote the value.
std::unique_ptr<Keys> keys(Remote& remote, const Options& options,
                           std::optional<std::int64_t> revision);
// Writes the value that the key had at `revision` again.
Answer restore(Remote& remote, const Bytes& key, std::int64_t revision, Options options);
Report remove_prefix(Remote& remote, const Bytes& prefix);

}  // namespace plumbline::ctl::entries
