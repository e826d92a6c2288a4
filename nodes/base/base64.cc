#include "nodes/base/base64.h"

#include <array>
#include <cstdint>

namespace plumbline {
namespace {

constexpr BytesView kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// 64 and more for characters that are not of the alphabet.
constexpr std::size_t digit_of(char c) {
  if (c >= 'A' && c <= 'Z') return static_cast<std::size_t>(c - 'A');
  if (c >= 'a' && c <= 'z') return static_cast<std::size_t>(c - 'a') + 26;
  if (c >= '0' && c <= '9') return static_cast<std::size_t>(c - '0') + 52;
  if (c == '+' || c == '-') return 62;
  return c == '/' || c == '_' ? 63 : 64;
}

// The branches above are unpredictable for binary data.
constexpr auto kDigitOfByte = [] {
  std::array<std::uint8_t, 256> digits{};
  for (std::size_t c = 0; c < digits.size(); ++c)
    digits[c] = static_cast<std::uint8_t>(digit_of(static_cast<char>(c)));
  return digits;
}();

}  // namespace

Bytes encode_base64(BytesView bytes) {
  Bytes text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const BytesView three = bytes.substr(at, 3);
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < 3; ++i) {
      bits = bits << 8 | (i < three.size() ? static_cast<unsigned char>(three[i]) : 0);
    }
    for (std::size_t i = 0; i < 4; ++i) {
      text += i <= three.size() ? kAlphabet[bits >> (18 - 6 * i) & 63] : '=';
    }
  }
  return text;
}

std::optional<Bytes> decode_base64(BytesView text) {
  if (text.size() % 4 == 0 && text.ends_with('=')) {
    text.remove_suffix(text.ends_with("==") ? 2 : 1);
  }
  if (text.size() % 4 == 1) return std::nullopt;
  Bytes bytes(text.size() * 3 / 4, '\0');
  char* next = bytes.data();
  for (; text.size() >= 4; text.remove_prefix(4)) {
    const auto digit = [text](int i) -> std::uint32_t {
      return kDigitOfByte[static_cast<unsigned char>(text[i])];
    };
    if ((digit(0) | digit(1) | digit(2) | digit(3)) >= 64) return std::nullopt;
    const std::uint32_t group = digit(0) << 18 | digit(1) << 12 | digit(2) << 6 | digit(3);
    for (const int shift : {16, 8, 0}) *next++ = static_cast<char>(group >> shift);
  }
  std::uint32_t bits = 0;  // those of `count` are not in a byte yet
  int count = 0;
  for (const char c : text) {
    const std::size_t digit = kDigitOfByte[static_cast<unsigned char>(c)];
    if (digit >= 64) return std::nullopt;
    bits = bits << 6 | static_cast<std::uint32_t>(digit);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    *next++ = static_cast<char>(bits >> count);
    bits &= (1U << count) - 1;
  }
  if (bits != 0) return std::nullopt;  // another text has the same bytes
  return bytes;
}

}  // namespace plumbline
