#include "nodes/base/base64.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace plumbline {
namespace {

// The examples of RFC 4648.
TEST(Base64, HasTheStandardForm) {
  EXPECT_EQ(encode_base64(""), "");
  EXPECT_EQ(encode_base64("f"), "Zg==");
  EXPECT_EQ(encode_base64("fo"), "Zm8=");
  EXPECT_EQ(encode_base64("foo"), "Zm9v");
  EXPECT_EQ(encode_base64("foobar"), "Zm9vYmFy");
  EXPECT_EQ(encode_base64("\xfb\xff"), "+/8=");
}

TEST(Base64, TakesTheFormsOfUrls) {
  EXPECT_EQ(decode_base64("-_8="), "\xfb\xff");
  EXPECT_EQ(decode_base64("-_8"), "\xfb\xff");
  EXPECT_EQ(decode_base64("Zg"), "f");
}

TEST(Base64, RefusesOtherTexts) {
  for (const char* text :
       {"Z", "Zg=", "Zg===", "Z===", "=", "Zm9v=", "Zm 9", "Zm9v\n", "Zh==", "Zg==Zg=="}) {
    EXPECT_FALSE(decode_base64(text)) << text;
  }
}

RC_GTEST_PROP(Base64, ReturnsTheSameBytes, (const Bytes& bytes)) {
  RC_ASSERT(decode_base64(encode_base64(bytes)) == bytes);
}

}  // namespace
}  // namespace plumbline
