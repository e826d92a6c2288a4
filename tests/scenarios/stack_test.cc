#include "sim/stack/stack.h"

#include <gtest/gtest.h>

namespace plumbline::sim {
namespace {

TEST(StackTest, ShortNamesKeepOnlyTheScopeAndTheFunction) {
  EXPECT_EQ(short_name("(anonymous namespace)::Server::answer[abi:cxx11](int const&) const"),
            "Server::answer");
  EXPECT_EQ(short_name("std::pair<int, int> const& a::f<b<c> >(int) [clone .cold]"), "a::f");
  EXPECT_EQ(short_name("S::S(int)::{lambda(Y&)#1}::operator()(Y&) const"),
            "S::S::{lambda#1}::operator()");
  EXPECT_EQ(short_name("Result<int>::operator->() &&"), "Result::operator->");
  EXPECT_EQ(short_name("bool operator< <int>(A, A)"), "operator<");
  EXPECT_EQ(short_name("operator new(unsigned long)"), "operator new");
  EXPECT_EQ(short_name("main"), "main");
}

}  // namespace
}  // namespace plumbline::sim
