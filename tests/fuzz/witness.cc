// A stamp or a member file that is accepted survives being written and read again. The input is
// tried as both; as a member file also with the right size and checksum.

#include <cstddef>
#include <cstdint>

#include "nodes/base/assert.h"
#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/stamp_codec.h"

namespace plumbline::replica {
namespace {

void check_stamp(BytesView input) {
  BytesView message = input;
  const auto stamp = take_stamp(message);
  PLUMB_ASSERT(stamp ? input.ends_with(message) : message == input);
  if (!stamp) return;
  const Bytes written = put_stamp(*stamp, message);
  BytesView rest = written;
  const auto again = take_stamp(rest);
  PLUMB_ASSERT(again == stamp && rest == message);
}

void check_origin(Bytes input) {
  static_cast<void>(decode_origin_file(input));
  append_number(input, crc32c(input));
  const auto file = decode_origin_file(input);
  PLUMB_ASSERT(!file || decode_origin_file(encode_origin_file(*file)).has_value());
}

void check_past(BytesView input) {
  check_origin(Bytes(input));
  const auto past = decode_past(input);
  if (!past) return;
  PLUMB_ASSERT(decode_past(encode_past(*past)) == past);
  PLUMB_ASSERT(past->includes({past->replica, past->latest()}, 0));
}

Bytes sealed(Bytes bytes) {
  bytes.resize(encode_past({}).size());
  store(bytes.data(), crc32c(BytesView(bytes).substr(sizeof(std::uint32_t))));
  return bytes;
}

}  // namespace
}  // namespace plumbline::replica

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  const BytesView input(reinterpret_cast<const char*>(data), size);
  replica::check_stamp(input);
  replica::check_past(input);
  replica::check_past(replica::sealed(Bytes(input)));
  return 0;
}
