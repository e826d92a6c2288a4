#include "nodes/ring/hash_ring/hash_ring.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>

#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"

namespace plumbline::hash_ring {
namespace {

std::vector<Member> members_of(std::uint32_t count) {
  std::vector<Member> members;
  for (std::uint32_t i = 1; i <= count; ++i)
    members.push_back({NodeId(i), "n" + std::to_string(i)});
  return members;
}

std::string key(int number) { return "key-" + std::to_string(number); }

std::string output_of(const std::string& command) {
  std::string output;
  std::FILE* const pipe = ::popen(command.c_str(), "r");
  if (pipe == nullptr) return output;
  std::array<char, 65536> chunk;
  while (const std::size_t size = std::fread(chunk.data(), 1, chunk.size(), pipe)) {
    output.append(chunk.data(), size);
  }
  EXPECT_EQ(::pclose(pipe), 0) << command;
  return output;
}

void expect_placement_of_hashlib(const std::vector<Member>& members, int points, int copies) {
  constexpr int kKeys = 100'000;
  std::string command = "python3 -B placement.py " + std::to_string(points) + " " +
                        std::to_string(copies) + " " + std::to_string(kKeys);
  std::map<NodeId, std::string> names;
  for (const Member& member : members) {
    command += " " + member.name + "=" + std::to_string(member.weight);
    names[member.node] = member.name;
  }
  const HashRing ring(members, copies, points);
  std::string placement;
  for (int i = 0; i < kKeys; ++i) {
    std::string line;
    for (const NodeId owner : ring.owners_of(key(i))) {
      line += (line.empty() ? "" : " ") + names[owner];
    }
    placement += line + "\n";
  }
  EXPECT_TRUE(placement == output_of(command)) << command;
}

// R-ring-10, R-ring-18
TEST(HashRing, PlacesKeysLikeAProgramOnHashlib) {
  std::vector<Member> members = members_of(5);
  members[1].weight = 2;
  members[4].weight = 5;
  expect_placement_of_hashlib(members, HashRing::kPointsPerWeight, 3);
}

TEST(HashRing, WithOnePointPerWeightIsThatOfTheSeed) {
  std::vector<Member> members = members_of(4);
  members[2].weight = 7;
  expect_placement_of_hashlib(members, 1, 2);
}

TEST(HashRing, DoesNotDependOnTheOrderOfItsMembers) {
  std::vector<Member> members = members_of(7);
  const HashRing ring(members, 3);
  std::reverse(members.begin(), members.end());
  const HashRing reversed(members, 3);
  for (int i = 0; i < 10'000; ++i) EXPECT_EQ(ring.owners_of(key(i)), reversed.owners_of(key(i)));
}

TEST(HashRing, GivesEachMemberACopyWhenThereAreFewerThanCopies) {
  const HashRing ring(members_of(2), 3);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(ring.owners_of(key(i)).size(), 2U);
}

// The examples of RFC 1321. Stored rings depend on these positions.
TEST(HashRing, PositionIsTheMd5OfTheText) {
  const auto digest_of = [](BytesView text) {
    const auto [first, second] = position_of(text);
    Bytes digest;
    append_number(digest, first);
    append_number(digest, second);
    return to_hex(digest);
  };
  EXPECT_EQ(digest_of({}), "d41d8cd98f00b204e9800998ecf8427e");
  EXPECT_EQ(digest_of("abc"), "900150983cd24fb0d6963f7d28e17f72");
  EXPECT_EQ(digest_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"),
            "d174ab98d277d9f5a5611c2c9f419d9f");
}

// R-ring-19. A member's load is its share of all positions, which many keys approach.
TEST(HashRing, TenMembersAreBalancedForNearlyAllNames) {
  int balanced = 0;
  for (int set = 0; set < 100; ++set) {
    std::vector<Member> members = members_of(10);
    for (Member& member : members) member.name += ".site" + std::to_string(set);
    const HashRing ring(members, 1);
    std::array<std::uint64_t, 11> shares = {};
    Position before = ring.positions().back();
    for (const Position& point : ring.positions()) {
      shares[ring.owners_of(before).front().value] +=
          static_cast<std::uint64_t>(point.first) - static_cast<std::uint64_t>(before.first);
      before = point;
    }
    balanced += std::ranges::max(shares) < UINT64_MAX / 1000 * 125 ? 1 : 0;
  }
  EXPECT_GE(balanced, 99);
}

// R-ring-19, R-ring-22
TEST(HashRing, IsBalancedAndMovesKeysOnlyToANewMember) {
  constexpr int kKeys = 100'000;
  const HashRing before(members_of(10), 1);
  const HashRing after(members_of(11), 1);
  std::map<NodeId, int> load;
  int moved = 0;
  for (int i = 0; i < kKeys; ++i) {
    const NodeId old_owner = before.owners_of(key(i)).front();
    const NodeId owner = after.owners_of(key(i)).front();
    ++load[old_owner];
    if (owner == old_owner) continue;
    ++moved;
    EXPECT_EQ(owner, NodeId(11));
  }
  for (const auto& [node, keys] : load) EXPECT_LT(keys, kKeys / 10 * 125 / 100) << node.value;
  EXPECT_GT(moved, kKeys / 11 * 3 / 4);
  EXPECT_LT(moved, kKeys / 11 * 5 / 4);
}

}  // namespace
}  // namespace plumbline::hash_ring
