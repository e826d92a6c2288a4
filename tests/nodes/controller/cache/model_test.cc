// Random changes, streams that break, and answers that come late, against the whole history.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "nodes/controller/cache/cache.h"

namespace plumbline::cache::testing {
namespace {

constexpr std::uint64_t kSeeds = 100;
constexpr int kSteps = 300;
constexpr std::uint64_t kKeys = 4;

class RandomRun {
 public:
  explicit RandomRun(std::uint64_t seed) : random_(seed) {}

  void run() {
    for (int step = 0; step < kSteps; ++step) {
      act();
      check_reads();
      if (::testing::Test::HasFailure()) return;
    }
    connect();
    while (!arriving_.empty()) deliver();
    for (std::uint64_t key = 0; key < kKeys; ++key) check_last_callback(name(key));
  }

 private:
  std::uint64_t draw(std::uint64_t bound) {
    return random_.below(Key("test").with(++draws_), bound);
  }
  static std::string name(std::uint64_t key) {
    return std::string(1, static_cast<char>('a' + key));
  }

  void act() {
    switch (draw(10)) {
      case 0: return connect();
      case 1:
      case 2:
      case 3: return commit();
      case 4: return answer();
      default: return deliver();
    }
  }

  // One revision, with one to three keys. Some are writes of this client, with a later answer.
  void commit() {
    const Revision revision(history_.size() + 1);
    std::map<std::string, Change> changes;
    for (std::uint64_t count = 1 + draw(3); count > 0; --count) {
      Change change{name(draw(kKeys)), std::nullopt, revision};
      if (draw(3) != 0) change.value = Value{std::to_string(++draws_), "int"};
      changes.insert_or_assign(change.key, change);
    }
    history_.emplace_back();
    for (const auto& [key, change] : changes) history_.back().push_back(change);
    if (changes.size() == 1 && draw(2) == 0) unanswered_.push_back(history_.back().front());
    if (connected_) send_revision(revision);
  }

  void answer() {
    if (unanswered_.empty()) return;
    const auto at = unanswered_.begin() + static_cast<std::ptrdiff_t>(draw(unanswered_.size()));
    own_[at->key] = std::max(own_[at->key], at->revision);
    cache_.wrote(*at);
    unanswered_.erase(at);
  }

  // A stream resumes, or begins with the state, whose pages are read one after the other.
  void connect() {
    cache_.interrupt();
    arriving_.clear();
    connected_ = true;
    const std::uint64_t known = cache_.view().loaded() ? cache_.view().revision().value : 0;
    if (cache_.view().loaded() && draw(3) != 0) {
      for (std::uint64_t r = known + 1; r <= history_.size(); ++r) send_revision(Revision(r));
      return;
    }
    cache_.begin_state();
    const std::uint64_t begin = history_.size();
    for (std::uint64_t key = 0; key < kKeys; ++key) {
      if (draw(4) == 0) {
        connected_ = false;  // its changes are sent below
        commit();
        connected_ = true;
      }
      const Change now = state_at(name(key), Revision(history_.size()));
      if (now.value) arriving_.push_back({now, {}});
    }
    for (std::uint64_t r = begin; r < history_.size(); ++r) {
      for (const Change& change : history_[r]) arriving_.push_back({change, {}});
    }
    arriving_.push_back({std::nullopt, Revision(history_.size())});
  }

  void send_revision(Revision revision) {
    for (const Change& change : history_[revision.value - 1]) arriving_.push_back({change, {}});
    arriving_.push_back({std::nullopt, revision});
  }

  void deliver() {
    if (arriving_.empty()) return;
    const auto [change, complete] = std::move(arriving_.front());
    arriving_.pop_front();
    if (change) return cache_.receive(*change);
    Revision last;
    for (const Change& announced : cache_.complete(complete)) {
      ASSERT_LE(last, announced.revision);
      last = announced.revision;
      const auto before = announced_.find(announced.key);
      if (before != announced_.end()) {
        ASSERT_LT(before->second.revision, announced.revision);
      }
      ASSERT_EQ(announced.value, state_at(announced.key, announced.revision).value);
      announced_.insert_or_assign(announced.key, announced);
    }
  }

  Change state_at(const std::string& key, Revision revision) const {
    for (std::uint64_t r = revision.value; r > 0; --r) {
      for (const Change& change : history_[r - 1]) {
        if (change.key == key) return change;
      }
    }
    return {key, std::nullopt, Revision()};
  }

  // The state of one revision, and this client's answered writes after it.
  void check_reads() {
    for (std::uint64_t key = 0; key < kKeys; ++key) {
      const Revision own = own_[name(key)];
      const Change seen = cache_.view().read(name(key));
      const Change expected = state_at(name(key), std::max(cache_.view().revision(), own));
      if (own > cache_.view().revision()) {
        ASSERT_EQ(seen, expected);
      } else {
        ASSERT_EQ(seen.value, expected.value) << seen.key;
      }
      if (seen.value) {
        ASSERT_EQ(seen.revision, expected.revision);
      }
    }
  }

  void check_last_callback(const std::string& key) {
    const auto last = announced_.find(key);
    const Change now = state_at(key, Revision(history_.size()));
    ASSERT_EQ(last == announced_.end() ? std::nullopt : last->second.value, now.value);
  }

  KeyedRandom random_;
  std::uint64_t draws_ = 0;
  std::vector<std::vector<Change>> history_;  // the changes of each revision, from 1
  std::vector<Change> unanswered_;
  std::map<std::string, Revision> own_;
  bool connected_ = false;
  // Of the stream: a change, or the end of a revision.
  std::deque<std::pair<std::optional<Change>, Revision>> arriving_;
  std::map<std::string, Change> announced_;
  Cache cache_;
};

// R-plum-32, R-plum-39, R-plum-48.
TEST(CacheTest, ShowsOneRevisionAndOwnWrites) {
  for (std::uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomRun(seed).run();
  }
}

}  // namespace
}  // namespace plumbline::cache::testing
