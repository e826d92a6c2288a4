#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/outcome.h"
#include "real/plumbctl/store.h"

// What the commands for keys need of a store. Protocols and retries stay on the other side.
namespace plumbline::ctl {

struct Answer {
  Outcome outcome = Outcome::kDone;
  std::string message;         // unless done: what failed, and what to do
  std::uint64_t revision = 0;  // of the write, or of the state that was read; zero: not known
  std::optional<Bytes> value;  // get: the value. cas, when refused: the value that was there
  std::string type;            // of that value, if the store has types
};

// What a command asks for beyond the plain value of a key.
struct KeyOptions {
  std::string type;
  std::int64_t ttl = 0;  // seconds
  bool keeps_ttl = false;
  std::optional<std::int64_t> if_revision;
  std::optional<std::int64_t> revision;  // a read is of the state at this one

  friend bool operator==(const KeyOptions&, const KeyOptions&) = default;
};

enum class KeyUse { kRead, kStaleRead, kWrite };

// Functions are called outside of fibers, and may throw Failure.
class Keys {
 public:
  virtual ~Keys() = default;

  // An answer that is done and has no value means that the key is absent.
  // `stale`: from what one server has, without a majority; the newest writes may be missing.
  virtual Answer get(const Bytes& key, bool stale) = 0;
  virtual Answer put(const Bytes& key, const Bytes& value) = 0;
  virtual Answer remove(const Bytes& key) = 0;
  // Writes only while the key has the value `expected`; none: while it has no value.
  virtual Answer compare_and_swap(const Bytes& key, const std::optional<Bytes>& expected,
                                  const Bytes& value) = 0;
};

// Finds the store and connects to its keys. Commands get their `Keys` only here, and README.md
// explains which protocol they then speak. Throws Failure.
std::unique_ptr<Keys> open_keys(Session& session, const CommonFlags& flags,
                                const KeyOptions& options, KeyUse use);

// For stores that serve `KvClient`. A write waits for its answer as long as the command may.
std::unique_ptr<Keys> replica_keys(const Store& store);
// The same, but a write is repeated at another server when the first one is silent (R-etcd-23).
std::unique_ptr<Keys> replica_keys_in_session(const Store& store);

}  // namespace plumbline::ctl
