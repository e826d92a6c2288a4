#include "scenarios/subjects/script/leaders.h"

#include <gtest/gtest.h>

namespace plumbline::harness {
namespace {

TEST(Leaders, CountOnlyATakeoverByAnotherNode) {
  Leaders leaders;
  leaders.note_leader(NodeId(1));
  leaders.begin();
  leaders.note_follower(NodeId(1));
  leaders.note_leader(NodeId(1));
  EXPECT_EQ(leaders.failovers(), 0U);
  leaders.note_leader(NodeId(2));
  leaders.note_leader(NodeId(1));  // it is cut off, and does not know
  EXPECT_EQ(leaders.failovers(), 1U);
  EXPECT_EQ(leaders.current(), NodeId(2));
  leaders.note_silence(NodeId(1));
  leaders.note_silence(NodeId(2));
  leaders.note_leader(NodeId(1));
  EXPECT_EQ(leaders.failovers(), 2U);
}

TEST(Leaders, OfShardsReturnWithoutAFailover) {
  Leaders leaders;
  for (const NodeId node : {NodeId(1), NodeId(3)}) leaders.note_leader(node);
  leaders.begin();
  for (const NodeId node : {NodeId(1), NodeId(3)}) leaders.note_silence(node);
  for (const NodeId node : {NodeId(1), NodeId(3)}) leaders.note_leader(node);
  EXPECT_EQ(leaders.failovers(), 0U);
  EXPECT_EQ(leaders.current(NodeId(2)), NodeId(3));
  EXPECT_EQ(leaders.current(NodeId(4)), NodeId(1));
}

}  // namespace
}  // namespace plumbline::harness
