#pragma once

#include <memory>
#include <optional>

#include "real/plumbctl/keys.h"
#include "real/plumbctl/remote.h"

// What keys.h has, for keys with a namespace, a type, a TTL or a history. Functions throw Failure.
namespace plumbline::ctl::entries {

// One element of the member "writes". No value: the key is deleted.
Remote::Json to_json(const Bytes& key, const std::optional<Bytes>& value,
                     const KeyOptions& options);

// The revision in the answer to a read is the one that wrote the value.
std::unique_ptr<Keys> keys(const Store& store, const CommonFlags& flags, const KeyOptions& options);
// Writes the value that the key had at `options.revision` again. REQUIRES: that is set.
Answer restore(Remote& remote, const Bytes& key, KeyOptions options);
Report remove_prefix(Remote& remote, const Bytes& prefix);

}  // namespace plumbline::ctl::entries
