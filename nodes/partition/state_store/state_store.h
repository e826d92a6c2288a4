#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/world/world.h"

namespace plumbline::state_store {

using Writes = std::map<Bytes, std::optional<Bytes>, std::less<>>;  // nothing erases the key
using Page = std::vector<std::pair<Bytes, Bytes>>;

// A page ends with the record that reaches this size.
inline constexpr std::size_t kPageBytes = 256 << 10;

// The content of a store at one instant. Several fibers may read it.
class View {
 public:
  virtual ~View() = default;
  virtual Result<std::optional<Bytes>> get(Yield& yield, BytesView key) = 0;
  // The first records from `from` on and before `to`, at most `count`. Empty: there are none.
  virtual Result<Page> scan(Yield& yield, BytesView from, BytesView to, std::size_t count) = 0;
  // About the space that these records take, for operators. The default reads all of them.
  virtual std::uint64_t estimate_bytes(Yield& yield, BytesView from, BytesView to) {
    std::uint64_t bytes = 0;
    for (Result<Page> page = scan(yield, from, to, SIZE_MAX); page && !page->empty();
         page = scan(yield, page->back().first + '\0', to, SIZE_MAX)) {
      for (const auto& [key, value] : *page) bytes += key.size() + value.size();
    }
    return bytes;
  }
  // From now on it reads for a client, and so must not delay commits. After the cancellation, reads
  // may fail with abandoned().
  virtual void serve_client(const Cancellation& /*cancellation*/) {}
};

// An ordered map of bytes that holds all partitions of a node (R-mkv-24). A crash may take back
// whole commits, the last ones first, but none from before a flush().
//
// One commit and one flush may be in progress at a time. After kNoSpace a call is repeated, a
// commit with at least the same keys. Other errors halt the node.
class StateStore {
 public:
  virtual ~StateStore() = default;
  virtual Status open(Yield& yield) = 0;
  // Has all commits that have returned.
  virtual std::shared_ptr<View> view() = 0;
  virtual Status commit(Yield& yield, const Writes& writes) = 0;
  virtual Status flush(Yield& yield) = 0;
  // The disk space that flush() may need.
  virtual std::uint64_t flush_bytes() const = 0;
  // About the disk space that it takes.
  virtual std::uint64_t bytes() const { return flush_bytes(); }
  // Frees the space of erased keys in the background, as long as `is_wanted` returns true.
  virtual void free_space(const std::function<bool()>& /*is_wanted*/) {}
  // An erasure takes space until the files are rewritten. This begins that rewrite when further
  // erasures could use up the space that it needs, and they should then wait.
  enum class Rewrite : std::uint8_t { kNotNeeded, kRunning, kLacksSpace };
  virtual Rewrite catch_up_with_erasures(Yield& /*yield*/) { return Rewrite::kNotNeeded; }
};

using MakeStateStore = std::function<std::unique_ptr<StateStore>(World&)>;

}  // namespace plumbline::state_store
