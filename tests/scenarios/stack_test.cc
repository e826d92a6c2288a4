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

[[gnu::noinline]] std::uintptr_t address_of_call() {
  return reinterpret_cast<std::uintptr_t>(__builtin_return_address(0)) - 1;
}

TEST(StackTest, AddressesOfThisProcessAreNamed) {
  const std::vector<Frame> own = frames_at(std::vector{address_of_call()});
  ASSERT_FALSE(own.empty());
  EXPECT_EQ(own.back().function,
            "plumbline::sim::StackTest_AddressesOfThisProcessAreNamed_Test::TestBody");
  EXPECT_FALSE(own.back().is_library);
  const std::vector<Frame> wild = frames_at(std::vector<std::uintptr_t>{8});
  ASSERT_EQ(wild.size(), 1U);
  EXPECT_EQ(wild[0].text(), "?");
}

}  // namespace
}  // namespace plumbline::sim
