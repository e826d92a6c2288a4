#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/etcd/mvcc/selection.h"
#include "nodes/etcd/requests.h"

// Every member applies a write, but only one owes its client the response. If that is long, the
// answer of the state machine is only an *outline*: the request, and the response without its keys.
// The member that answers then reads those keys from the history. A long read takes the same way.
namespace plumbline::etcd {

// The memory for the keys of a response that needs no outline. All members must use this number.
inline constexpr std::uint64_t kDirectResponseBytes = 64 << 10;

// `before` is the revision of the store before the request.
Bytes encode_outline(const Request& request, Revision before, BytesView response);
// REQUIRES: it is the answer to a command.
bool is_outline(const machine::Answer& answer);

// The response that an outline stands for, in pieces. All calls get the same records: of a state
// after the request. `sort_bytes` is as in mvcc::Selection.
class OutlinedResponse {
 public:
  // Finds the length, which precedes a message. `compacted` is the first revision of the records.
  // Refusals: kResponseTooLarge beyond `bytes_max`; kCompacted, also if the bytes are no outline.
  static mvcc::Answer<OutlinedResponse> plan(const mvcc::Backend& backend, std::int64_t compacted,
                                             BytesView outline, std::uint64_t bytes_max,
                                             std::uint64_t sort_bytes);

  std::uint64_t size() const { return size_; }
  std::uint64_t longest_key() const { return longest_key_; }  // with its value
  bool sorts() const { return sorts_; }
  // The next piece has about `bytes` at most, unless it has only one key. It ends before a key.
  Bytes read(const mvcc::Backend& backend, std::uint64_t bytes, std::uint64_t sort_bytes);
  bool is_done() const { return next_ == parts_.size(); }
  // As in mvcc::Selection, between two pieces.
  std::uint64_t run_bytes() const;
  void forget_run();

 private:
  friend class ResponsePlanner;

  struct Part {
    Bytes before = {};
    std::optional<mvcc::Selection> keys = {};
    int field = 0;  // of the keys
  };

  std::vector<Part> parts_;
  std::size_t next_ = 0;
  std::uint64_t size_ = 0;
  std::uint64_t longest_key_ = 0;
  bool sorts_ = false;
};

struct FillLimits {
  std::uint64_t response_bytes = 0;
  std::uint64_t memory_bytes = 0;  // for the response and for sorting
};
// The whole response, for commands of protocol 1. Refusals: as those of plan(). They decide what
// sessions keep, so all releases must have the same ones.
mvcc::Answer<Bytes> fill_outline(const mvcc::Backend& backend, std::int64_t compacted,
                                 BytesView outline, FillLimits limits);

}  // namespace plumbline::etcd
