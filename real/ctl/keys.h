#pragma once

#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "real/ctl/outcome.h"
#include "real/ctl/session.h"

// What the commands for keys need of a store. Protocols and retries stay on the other side.
namespace plumbline::ctl {

struct Answer {
  Outcome outcome = Outcome::kDone;
  std::string message;         // unless done: what failed, and what to do
  std::uint64_t revision = 0;  // of the write, or of the state that was read; zero: not known
  std::optional<Bytes> value;  // get: the value. cas, when refused: the value that was there
  std::string type;            // of that value, in a controller
};

// `stale`: from what one server has, without a majority; the newest writes may be missing.
Answer get(Session& session, const Bytes& key, bool stale);
Answer put(Session& session, const Bytes& key, const Bytes& value);
Answer remove(Session& session, const Bytes& key);
// Writes only while the key has the value `expected`; none: while it has no value.
Answer compare_and_swap(Session& session, const Bytes& key, const std::optional<Bytes>& expected,
                        const Bytes& value);

}  // namespace plumbline::ctl
