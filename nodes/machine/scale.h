#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

namespace plumbline {
class Yield;
}  // namespace plumbline

namespace plumbline::machine {

// Why a command may need more disk space than the reserve covers.
enum class Demand : std::uint8_t {
  kNone,        // It writes about its own length, which the reserve covers. It is not weighed.
  kPassing,     // It needs the space only while it is applied.
  kWrite,       // It adds much data, and leaves the share of deletes as it is.
  kDelete,      // It takes space until a cleanup.
  kCompaction,  // It takes none, and lets a cleanup begin.
  kCleanup,     // It takes space until the files are rewritten, which then frees more.
};

struct Weight {
  std::uint64_t bytes = 0;  // If the command does not fit, it needs at least these.
  std::string advice = {};  // Then also, for the client: what would fit, and how to make space.
};

// Estimates the disk space that commands need. A short command may write far more than its own
// length, and once it is committed, each member must apply it before it answers another read. So a
// leader weighs such a command before it proposes it (nodes/replica/headroom.h).
//
// It belongs to a machine with files, and may be called while that applies commands.
class Scale {
 public:
  virtual ~Scale() = default;

  // `is_tight`: some member has a full disk, so that short writes count too. REQUIRES, as for
  // weigh(): Machine::refusal() has accepted the command.
  virtual Demand demand_of(BytesView command, bool is_tight) const = 0;
  // By the state after the last batch. It stops counting when it has exceeded `room`. Errors: the
  // files cannot be read.
  virtual Result<Weight> weigh(Yield& yield, BytesView command, std::uint64_t room) const = 0;
  // The space that the applied commands will take, and do not take yet.
  virtual std::uint64_t unwritten_bytes() const { return 0; }
};

}  // namespace plumbline::machine
