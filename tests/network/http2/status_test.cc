#include "network/http2/status.h"
#include "nodes/base/percent.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

namespace plumbline::http2 {
namespace {

TEST(GrpcMessage, IsPrintableAsciiWithEscapes) {
  EXPECT_EQ(percent_encode("etcdserver: key is not provided"), "etcdserver: key is not provided");
  EXPECT_EQ(percent_encode("100 %\n\xc3\xa4"), "100 %25%0A%C3%A4");
  EXPECT_EQ(decode_percent_leniently("100 %25%0a%C3%A4"), "100 %\n\xc3\xa4");
}

TEST(GrpcMessage, KeepsMalformedEscapes) {
  for (const char* const text : {"%", "50%", "%4", "%zz", "%-1", "% 1"}) {
    EXPECT_EQ(decode_percent_leniently(text), text);
  }
}

RC_GTEST_PROP(GrpcMessage, SurvivesTheWayThere, (const std::string& text)) {
  const std::string encoded = percent_encode(text);
  RC_ASSERT(std::all_of(encoded.begin(), encoded.end(), [](char c) { return c >= 32 && c < 127; }));
  RC_ASSERT(decode_percent_leniently(encoded) == text);
}

TEST(GrpcTimeout, HasAUnit) {
  EXPECT_EQ(decode_timeout("5S"), seconds(5));
  EXPECT_EQ(decode_timeout("4998m"), milliseconds(4998));
  EXPECT_EQ(decode_timeout("1u"), microseconds(1));
  EXPECT_EQ(decode_timeout("0n"), Duration{});
  EXPECT_EQ(decode_timeout("2H"), seconds(7'200));
  EXPECT_EQ(decode_timeout("99999999H"), Duration{INT64_MAX}) << "more than a Duration holds";
}

TEST(GrpcTimeout, MustBeWellFormed) {
  for (const char* const text : {"", "S", "5", "5s", "-5S", "+5S", "5 S", "123456789S", "5SS"}) {
    EXPECT_EQ(decode_timeout(text), std::nullopt) << text;
  }
}

RC_GTEST_PROP(GrpcTimeout, IsNeverShorterThanAsked, ()) {
  const Duration asked{*rc::gen::inRange<std::int64_t>(1, 1'000'000'000'000'000)};
  const std::optional<Duration> sent = decode_timeout(encode_timeout(asked));
  RC_ASSERT(sent.has_value());
  RC_ASSERT(*sent >= asked);
  RC_ASSERT(sent->ns - asked.ns <= asked.ns / 90'000);
}

TEST(GrpcCode, IsUnknownUnlessDefined) {
  EXPECT_EQ(decode_code("0"), GrpcCode::kOk);
  EXPECT_EQ(decode_code("16"), GrpcCode::kUnauthenticated);
  for (const char* const text : {"17", "-1", "", "x", "99999999999999999999"}) {
    EXPECT_EQ(decode_code(text), GrpcCode::kUnknown) << text;
  }
}

}  // namespace
}  // namespace plumbline::http2
