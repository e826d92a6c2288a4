#include "checker/history/hex.h"

#include <boost/algorithm/hex.hpp>

namespace plumbline::checker {

std::optional<std::string> bytes_of_hex(std::string_view hex) {
  std::string bytes(hex.size() / 2, '\0');
  try {
    boost::algorithm::unhex(hex, bytes.data());
  } catch (const boost::algorithm::hex_decode_error&) {
    return std::nullopt;
  }
  return bytes;
}

std::string hex_of_bytes(std::string_view bytes) {
  std::string hex(bytes.size() * 2, '\0');
  boost::algorithm::hex_lower(bytes, hex.data());
  return hex;
}

}  // namespace plumbline::checker
