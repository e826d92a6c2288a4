#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/host.h"
#include "nodes/base/percent.h"
#include "nodes/base/quote_json.h"
#include "nodes/base/secret.h"

namespace plumbline {
namespace {

// Three bytes in four are ones at which a codec or UTF-8 changes its rule.
std::vector<Bytes> seeded_texts() {
  constexpr BytesView kEdges =
      "%2f\"\\\n\x80\x8f\x90\x9f\xa0\xbf\xc1\xc2\xe0\xe1\xed\xf0\xf1\xf4\xf5";
  std::vector<Bytes> texts(20'000);
  for (std::size_t seed = 0; seed < texts.size(); ++seed) {
    for (std::size_t i = 0; i < seed % 12; ++i) {
      const std::uint64_t draw = combine(mix(seed), i);
      texts[seed] += draw >> 62 == 0 ? static_cast<char>(draw) : kEdges[draw % kEdges.size()];
    }
  }
  return texts;
}

TEST(Codecs, DecodeWhatTheyEncode) {
  for (const Bytes& text : seeded_texts()) {
    ASSERT_EQ(from_hex(to_hex(text)), text);
    ASSERT_EQ(decode_percent(encode_percent(text)), text);
  }
}

TEST(Codecs, JsonIsQuotedAsByTheLibrary) {
  using nlohmann::json;
  for (const Bytes& text : seeded_texts()) {
    ASSERT_EQ(quote_json(text), json(text).dump(-1, ' ', false, json::error_handler_t::replace))
        << to_hex(text);
  }
}

TEST(Codecs, HexIsOnlyPairsOfDigits) {
  EXPECT_EQ(to_hex("\n\xff"), "0aff");
  EXPECT_EQ(from_hex("0AfF"), "\n\xff");
  for (const char* text : {"a", "0g", "-1", "+1", " 1", "0x"}) EXPECT_FALSE(from_hex(text)) << text;
}

TEST(Codecs, MalformedPercentEscapeIsRefusedOrKept) {
  for (const Bytes text : {"%", "%4", "%4g", "%-1", "%%", "% 1"}) {
    EXPECT_FALSE(decode_percent("%25" + text)) << text;
    EXPECT_EQ(decode_percent_leniently("%25" + text), "%" + text);
  }
}

TEST(Hosts, NameThatBeginsLikeALoopbackAddressIsNotLoopback) {
  for (const char* host : {"127.0.0.1", "127.8.9.10", "localhost", "::1", "[::1]"}) {
    EXPECT_TRUE(is_loopback_host(host)) << host;
  }
  for (const char* host : {"127.example.com", "127.0.0.1.example.com", "localhost.example.com",
                           "128.0.0.1", "::", ""}) {
    EXPECT_FALSE(is_loopback_host(host)) << host;
  }
}

TEST(Secrets, AreEqualOnlyInLengthAndEveryByte) {
  const std::vector<Bytes> secrets = {"", "a", "ab", "abab", "bb", "aa", Bytes("ab\0", 3)};
  for (const Bytes& given : secrets) {
    for (const Bytes& expected : secrets) {
      EXPECT_EQ(are_equal_secrets(given, expected), given == expected) << given << " " << expected;
    }
  }
}

}  // namespace
}  // namespace plumbline
