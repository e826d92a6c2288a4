#include "sim/linux/debug/symbols/instructions.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "nodes/base/hash.h"

namespace plumbline::symbols {
namespace {

using namespace std::string_view_literals;

TEST(Instructions, EachEncodingHasItsSize) {
  for (const std::string_view code :
       {"\xc3"sv, "\x0f\xa2"sv, "\x66\xb8\1\1"sv, "\x48\xb8\1\1\1\1\1\1\1\1"sv,
        "\x48\xc7\x84\x24\1\1\1\1\1\1\1\1"sv, "\x8b\x05\1\1\1\1"sv, "\x8b\x04\x25\1\1\1\1"sv,
        "\x8b\x45\1"sv, "\xf6\xc0\1"sv, "\xf7\xc0\1\1\1\1"sv, "\xf7\xd8"sv, "\x0f\x84\1\1\1\1"sv,
        "\xf3\x0f\x1e\xfa"sv, "\x66\x0f\x38\xdc\xc1"sv, "\x66\x0f\x3a\x44\xc1\1"sv,
        "\xc5\xf8\x77"sv, "\xc5\xfd\x70\xc1\1"sv, "\xc4\xe3\x7d\x18\xc1\1"sv,
        "\x62\xf1\xfe\x48\x6f\x46\1"sv}) {
    EXPECT_EQ(decode_instruction(std::string(code) + "\x90\x90").value_or(Instruction()).size,
              code.size());
    EXPECT_FALSE(decode_instruction(code.substr(0, code.size() - 1)));
  }
}

TEST(Instructions, BytesWithinAnotherInstructionAreNone) {
  const std::string code = std::string(300, '\x90') + "\x31\xc0\x0f\xa2\xb9\x0f\xa2\1\1";
  EXPECT_TRUE(is_instruction_after(code, 0, 302) && looks_like_instruction(code, 302, 0));
  EXPECT_FALSE(is_instruction_after(code, 0, 305) || looks_like_instruction(code, 305, 0));
}

TEST(Instructions, TablesOfNumbersDoNotLookLikeCode) {
  std::string table(100'000, '\0');
  EXPECT_FALSE(looks_like_instruction(table, 1'000, 0));
  for (std::size_t i = 0; i < table.size(); ++i) table[i] = static_cast<char>(mix(i));
  for (std::size_t place = 256; place < table.size(); ++place)
    ASSERT_FALSE(looks_like_instruction(table, place, 0)) << place;
}

}  // namespace
}  // namespace plumbline::symbols
