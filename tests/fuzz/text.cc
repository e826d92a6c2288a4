// What a decoder of nodes/base accepts survives being encoded and decoded again, and any bytes are
// quoted as nlohmann/json quotes them.

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "nodes/base/assert.h"
#include "nodes/base/base64.h"
#include "nodes/base/hex.h"
#include "nodes/base/percent.h"
#include "nodes/base/quote_json.h"
#include "nodes/base/typed_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  using nlohmann::json;
  const BytesView text(reinterpret_cast<const char*>(data), size);
  const auto check = [&](auto encode, auto decode) {
    const Bytes bytes = decode(text).value_or(Bytes(text));
    PLUMB_ASSERT(decode(encode(bytes)) == bytes, "a round trip changes the bytes");
  };
  check(to_hex, from_hex);
  check(encode_base64, decode_base64);
  check(encode_percent, decode_percent);
  PLUMB_ASSERT(quote_json(text) == json(text).dump(-1, ' ', false, json::error_handler_t::replace),
               "the library quotes this text differently");
  if (const auto lines = split_typed_lines(text)) {
    for (const std::string& line : *lines) {
      PLUMB_ASSERT(line.find_first_of("\r\n") == line.npos);
      PLUMB_ASSERT(setting_in(setting_in(line)) == setting_in(line));
    }
  }
  return 0;
}
