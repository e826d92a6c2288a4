#include "nodes/replica/address_book.h"

#include <gtest/gtest.h>

#include "nodes/raft/membership.h"

namespace plumbline::replica {
namespace {

struct Addressing : testing::Test {
  void announce(std::uint32_t node, std::uint32_t replica, std::uint64_t identity) {
    book.receive({NodeId(node), ReplicaId(replica), raft::GroupIdentity(identity), "new:1"},
                 raft::GroupIdentity(7), members, now);
  }
  std::string address_of(std::uint32_t node) {
    return raft::Addresses(book.follow(members, ReplicaId(1), now))[NodeId(node)];
  }

  raft::Configuration members{.voters = {ReplicaId(1), ReplicaId(3)},
                              .seats = {{ReplicaId(1), NodeId(1)}, {ReplicaId(3), NodeId(2)}},
                              .next_id = ReplicaId(4),
                              .protocol = 2,
                              .addresses = {{NodeId(2), "logged:1"}}};
  AddressBook book;
  Instant now;
};

TEST_F(Addressing, MemberThatMovesIsReachedAndRecorded) {
  ASSERT_EQ(address_of(2), "logged:1");
  now = now + AddressBook::kSilentAfter;
  announce(2, 3, 7);
  EXPECT_EQ(address_of(2), "new:1");
  EXPECT_EQ(book.to_record(members), (raft::Addresses{{NodeId(2), "new:1"}}));
  now = now + seconds(4);
  EXPECT_EQ(address_of(2), "logged:1");
  EXPECT_TRUE(book.to_record(members).empty());
}

TEST_F(Addressing, CloneTakesNoAddressThatIsInUse) {
  for (int round = 0; round < 10; ++round, now = now + seconds(1)) {
    announce(2, 3, 7);
    EXPECT_EQ(address_of(2), "logged:1");
    book.receive({NodeId(2), ReplicaId(3), raft::GroupIdentity(7), "logged:1"},
                 raft::GroupIdentity(7), members, now);
  }
}

TEST_F(Addressing, RosterAddsOrOverrides) {
  for (const bool overrides : {false, true}) {
    book.set_roster({{NodeId(2), "listed:2"}, {NodeId(5), "listed:5"}}, overrides);
    EXPECT_EQ(address_of(2), overrides ? "listed:2" : "logged:1");
    EXPECT_EQ(address_of(5), "listed:5");
  }
}

TEST_F(Addressing, OtherStoreFormerReplicaAndEmptyNodeChangeNothing) {
  ASSERT_EQ(address_of(2), "logged:1");
  now = now + AddressBook::kSilentAfter;
  announce(2, 3, 8);
  announce(2, 2, 7);
  announce(2, 3, 0);
  EXPECT_EQ(address_of(2), "logged:1");
}

TEST_F(Addressing, LaterMemberCountsOnlyWhileItAnnounces) {
  announce(5, 5, 7);
  EXPECT_EQ(address_of(5), "new:1");
  EXPECT_TRUE(book.to_record(members).empty());
  now = now + seconds(4);
  EXPECT_EQ(address_of(5), "");
}

TEST_F(Addressing, LogKeepsAnAddressUntilItsNodeHasLeft) {
  const Bytes encoded(raft::encode(members).view());
  EXPECT_EQ(raft::decode_configuration(encoded), members);
  for (std::size_t size = 0; size < encoded.size(); ++size)
    EXPECT_FALSE(raft::decode_configuration(encoded.substr(0, size)));
  const raft::Configuration joint =
      raft::change(members, {{.kind = raft::ChangeKind::kRemove, .id = ReplicaId(3)}})
          .value_or(raft::Configuration());
  EXPECT_EQ(joint.addresses, members.addresses);
  EXPECT_TRUE(raft::leave_joint(joint).addresses.empty());
}

}  // namespace
}  // namespace plumbline::replica
