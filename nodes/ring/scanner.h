#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "nodes/fiber/turns.h"
#include "nodes/ring/processor.h"
#include "nodes/ring/repair.h"

namespace plumbline::ring {

struct Scanned {
  std::vector<Entry> pairs;   // in the order of the ring, without deleted keys
  std::optional<Bytes> next;  // the key after which the scan continues; none: it is complete
};

// Reads all keys of the ring, each range from a read quorum of its owners. So a page has every
// write and delete that was acknowledged before the call. It is not of one instant.
class Scanner {
 public:
  // All of them outlive this.
  Scanner(World& world, const Options& options, const LocalKVRepo& local, RemoteKVRepo& remote,
          const Repair& repair, Processor& processor)
      : world_(world),
        options_(options),
        local_(local),
        remote_(remote),
        repair_(repair),
        processor_(processor) {}

  // An empty `after` begins the scan. Errors: kRefused, with a line for the operator.
  Result<Scanned> scan(Yield& yield, const Bytes& after, Instant deadline);

 private:
  struct Joined {
    Entry entry;
    std::size_t holders = 0;
  };
  // The rows before `until`, as `sources` have them.
  struct Span {
    std::set<NodeId> sources;
    Bytes until;
    std::map<Bytes, Joined> rows;
  };

  bool can_answer(NodeId node) const;
  std::optional<Span> plan_span(const Bytes& from) const;
  bool fetch(Yield& yield, const Bytes& from, Span& span);
  bool resolve_gaps(Yield& yield, Span& span);

  World& world_;
  const Options& options_;
  const LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  const Repair& repair_;
  Processor& processor_;
  NodeId silent_;  // has not answered a pull, so other owners are asked first
  fiber::Turns turns_{2};
};

}  // namespace plumbline::ring
