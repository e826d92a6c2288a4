#include "network/http2/gzip.h"

#include <gtest/gtest.h>

#include "nodes/base/base64.h"

namespace plumbline::http2 {
namespace {

TEST(Gzip, OnlyAWholeMemberOfTheStatedSizeIsAccepted) {
  Bytes letters = *decode_base64("H4sIAAAAAAACA0tMHAWjYBQMdwAAA9o4mugDAAA=");
  EXPECT_EQ(gunzip(letters), Bytes(1000, 'a'));
  EXPECT_FALSE(gunzip(letters + letters));
  EXPECT_FALSE(gunzip(letters.substr(1)));
  EXPECT_FALSE(gunzip(""));
  for (const char wrong_size : {'\0', '\x7f'}) {
    letters[letters.size() - 3] = wrong_size;
    EXPECT_FALSE(gunzip(letters));
  }
}

}  // namespace
}  // namespace plumbline::http2
