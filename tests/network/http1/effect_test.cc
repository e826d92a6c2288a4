#include "network/http1/effect.h"

#include <gtest/gtest.h>

namespace plumbline::http1 {
namespace {

TEST(Effect, OnlyTheStoresOwn503LeavesNoDoubt) {
  Response refusal;
  mark_as_not_executed(refusal);
  EXPECT_FALSE(leaves_doubt({.status = 503, .headers = refusal.headers}));
  EXPECT_TRUE(leaves_doubt({.status = 503, .body = "busy\n", .headers = {{"retry-after", "1"}}}));
  for (const int status : {500, 502, 504, 524}) EXPECT_TRUE(leaves_doubt({.status = status}));
  for (const int status : {400, 412, 501, 507}) EXPECT_FALSE(leaves_doubt({.status = status}));
  EXPECT_TRUE(leaves_doubt({.fate = Reply::Fate::kSilent}));
  EXPECT_FALSE(leaves_doubt({.fate = Reply::Fate::kNotSent}));
}

}  // namespace
}  // namespace plumbline::http1
