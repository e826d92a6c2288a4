#pragma once

#include <cstddef>
#include <string>

#include "nodes/base/bytes.h"

namespace plumbline::placement {

inline constexpr std::size_t kKeyBytesMax = 4096;

// The keys from `start` up to but not including `end`. An empty `end` means that there is none.
struct Range {
  BytesView start;
  BytesView end;

  bool contains(BytesView key) const;
  bool empty() const { return !end.empty() && end <= start; }
  // The keys that are in both.
  Range within(Range other) const;
  bool overlaps(Range other) const { return !within(other).empty(); }
  friend bool operator==(const Range&, const Range&) = default;
};

// The result is valid until the message changes.
template <class Message>
Range range_of(const Message& message) {
  return {message.start(), message.end()};
}

template <class Message>
void set_range(Message& message, Range range) {
  message.set_start(Bytes(range.start));
  message.set_end(Bytes(range.end));
}

// The least key that is greater.
inline Bytes key_after(BytesView key) { return Bytes(key) + '\0'; }

// For a person: short, and valid UTF-8.
std::string quote(BytesView key);
std::string describe(Range range);

}  // namespace plumbline::placement
