// Random events against a plain list of leases, and in groups whose leader changes.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include "nodes/service/lease/leases.h"

namespace plumbline::lease {
namespace {

using Kind = Standing::Kind;

// The reference implementation for one member: it knows the deadline of each lease at all times.
struct Model {
  struct Lease {
    Duration ttl;
    Instant deadline;
  };
  std::map<LeaseId, Lease> leases;

  void lead(Instant now) {
    for (auto& [id, lease] : leases) lease.deadline = now + lease.ttl;
  }
  std::vector<LeaseId> expired(Instant now) const {
    std::vector<LeaseId> ids;
    for (const auto& [id, lease] : leases) {
      if (lease.deadline <= now) ids.push_back(id);
    }
    return ids;
  }
};

RC_GTEST_PROP(LeaseModel, LeaderAnswersLikeTheReferenceImplementation, ()) {
  Leases leases;
  Model model;
  Instant now;
  Term term;
  for (int left = *rc::gen::inRange(0, 200); left > 0; --left) {
    now = now + seconds(*rc::gen::inRange(0, 3));
    const LeaseId id(*rc::gen::inRange<std::int64_t>(1, 8));
    const bool known = model.leases.contains(id);
    const int event = *rc::gen::inRange(0, 10);
    if (event == 0) {
      term = term.next();
      leases.lead(now, term);
      model.lead(now);
    } else if (event < 4 && !known) {
      const Duration ttl = seconds(*rc::gen::inRange(1, 20));
      leases.granted(now, id, ttl);
      model.leases[id] = {ttl, now + ttl};
    } else if (event == 4) {
      leases.ended(id);
      model.leases.erase(id);
    } else if (event < 8) {
      const Standing standing = leases.keep_alive(now, term, id);
      if (!term) {
        RC_ASSERT(standing.kind == Kind::kNotLeading);
      } else if (!known) {
        RC_ASSERT(standing.kind == Kind::kAbsent);
      } else {
        Model::Lease& lease = model.leases[id];
        lease.deadline = now + lease.ttl;
        RC_ASSERT(standing == (Standing{Kind::kAlive, lease.ttl, lease.ttl}));
      }
    } else if (term) {
      const std::vector<LeaseId> expected = model.expired(now);
      RC_ASSERT(expected.empty() || leases.next_deadline() <= now);
      const auto revocation = leases.revoke_expired(now);
      RC_ASSERT(revocation.has_value() == !expected.empty());
      if (!revocation) continue;
      std::vector<LeaseId> revoked = revocation->leases;
      std::sort(revoked.begin(), revoked.end());
      RC_ASSERT(revoked == expected);
      RC_ASSERT(revocation->term == term);
      for (const LeaseId one : revoked) {
        RC_ASSERT(leases.look_up(now, term, one).kind == Kind::kEnding);
        leases.ended(one);
        model.leases.erase(one);
      }
      leases.revocation_ended(now);
    }
  }
}

// Three members that share a log, each with a clock of its own. A member that was deposed may go on
// as if it led, but can commit nothing.
class Group {
 public:
  static constexpr Duration kTtl = seconds(10);

  void pass(Duration span) { time_ = time_ + span; }
  void elect(std::size_t member) {
    leader_ = member;
    term_ = term_.next();
    members_[member].lead(clock(member), term_);
  }
  void grant() {
    if (!lease_) {
      lease_ = LeaseId(++granted_);
      for (std::size_t i = 0; i < members_.size(); ++i) members_[i].granted(clock(i), lease_, kTtl);
      kept_until_ = time_ + kTtl;
    }
  }
  // A member that is not the leader of the present term cannot be confirmed by a majority.
  void keep_alive(std::size_t member, Duration took) {
    const TrueTime sent = time_;
    const Term confirmed = member == leader_ ? term_ : Term();
    pass(took);
    if (members_[member].keep_alive(clock(member), confirmed, lease_).kind != Kind::kAlive) return;
    RC_ASSERT(lease_ && member == leader_);
    kept_until_ = sent + kTtl;
  }
  void expire(std::size_t member) {
    const auto revocation = members_[member].revoke_expired(clock(member));
    if (!revocation) return;
    if (revocation->term == term_) {
      RC_ASSERT(time_ >= kept_until_);
      for (Leases& each : members_) each.ended(lease_);
      lease_ = {};
    }
    members_[member].revocation_ended(clock(member));
  }
  bool has_lease() const { return static_cast<bool>(lease_); }
  std::size_t leader() const { return leader_; }

 private:
  Instant clock(std::size_t member) const {
    return Instant() + seconds(100 * static_cast<std::int64_t>(member)) + (time_ - TrueTime());
  }

  std::array<Leases, 3> members_;
  TrueTime time_;
  std::size_t leader_ = 0;
  Term term_;
  std::int64_t granted_ = 0;
  LeaseId lease_;
  TrueTime kept_until_;
};

// R-etcd-6: a lease never expires earlier than its time after the last answered keep-alive.
RC_GTEST_PROP(LeaseModel, NoLeaderEndsALeaseEarly, ()) {
  Group group;
  group.elect(0);
  for (int left = *rc::gen::inRange(0, 300); left > 0; --left) {
    group.pass(milliseconds(*rc::gen::inRange(0, 4000)));
    const std::size_t member = *rc::gen::inRange<std::size_t>(0, 3);
    const int event = *rc::gen::inRange(0, 12);
    if (event == 0) group.elect(member);
    if (event == 1) group.grant();
    if (event >= 2 && event < 6) group.keep_alive(member, milliseconds(*rc::gen::inRange(0, 900)));
    if (event >= 6) group.expire(member);
  }
  // The holder is silent, and the leader stays.
  group.pass(Group::kTtl);
  group.expire(group.leader());
  RC_ASSERT(!group.has_lease());
}

TEST(Leases, ManyExpireInBoundedSteps) {
  Leases leases;
  leases.lead(Instant(), Term(1));
  constexpr std::int64_t kMany = 10 * Leases::kRevokedMax + 1;
  for (std::int64_t id = 1; id <= kMany; ++id) leases.granted(Instant(), LeaseId(id), seconds(1));
  const Instant now = Instant() + seconds(1);
  std::size_t revocations = 0;
  while (leases.next_deadline() <= now) {
    const auto revocation = leases.revoke_expired(now);
    ASSERT_TRUE(revocation);
    ASSERT_LE(revocation->leases.size(), Leases::kRevokedMax);
    for (const LeaseId id : revocation->leases) leases.ended(id);
    leases.revocation_ended(now);
    ++revocations;
  }
  EXPECT_EQ(revocations, 11);
}

}  // namespace
}  // namespace plumbline::lease
