#include "nodes/partition/state_store/records.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/little_endian.h"

namespace plumbline::state_store {

void append_record(Bytes& into, BytesView key, BytesView value) {
  append_number(into, static_cast<std::uint32_t>(key.size()));
  append_number(into, static_cast<std::uint32_t>(value.size()));
  into.append(key).append(value);
}

Page take_records(Bytes& bytes) {
  constexpr std::size_t kHead = 8;
  Page records;
  BytesView rest = bytes;
  while (rest.size() >= kHead) {
    const std::size_t key = number_at<std::uint32_t>(rest, 0);
    const std::size_t value = number_at<std::uint32_t>(rest, 4);
    if (rest.size() < kHead + key + value) break;
    records.emplace_back(rest.substr(kHead, key), rest.substr(kHead + key, value));
    rest.remove_prefix(kHead + key + value);
  }
  bytes.erase(0, bytes.size() - rest.size());
  return records;
}

}  // namespace plumbline::state_store
