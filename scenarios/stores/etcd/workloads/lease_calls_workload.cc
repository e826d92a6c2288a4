#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/stores/etcd/clients/refereed_loop.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

// Sends every call of the service Lease, and forgets no lease. After each grant and revocation it
// asks all members about the lease, because a deposed leader would give the answer from before.
class LeaseCallsClient final : public RefereedLoop {
 public:
  explicit LeaseCallsClient(ClientContext context) : RefereedLoop(context) {
    in_background([this](Yield& yield) { stay_with_old_leaders(yield); });
  }

 private:
  // Simulated members give checkpoints to leases that are longer than the first, and soon to those
  // up to the second.
  static constexpr std::int64_t kShortTtl = 3;
  static constexpr std::int64_t kLongTtl = 30;
  static constexpr std::int64_t kLongestTtl = 9'000'000'000;

  void act(Yield& yield) override {
    const std::int64_t lease = draw_lease();
    switch (below(16)) {
      case 0:
      case 1:
      case 2:
      case 3: return begin(yield);
      case 4:
      case 5:
        ask_soon(question(lease), referee_.root_token());
        if (is_ok(ask(yield, about_lease("LeaseRevoke", lease)))) ask_all(question(lease));
        return;
      case 6:
      case 7:
      case 8: ask(yield, attachment(lease)); return;
      case 9: return renew_on_stream();
      case 10:
      case 11: return meet_expiry(lease);
      case 12: return one_in(12) ? grant_many() : ask_all(list());
      case 13: return ask_all(question(lease));
      default: ask(yield, question(lease));
    }
  }

  // A client that never ends here shows a lease that never expires, or gets no checkpoint.
  void end(Yield& yield) override {
    for (int i = 0; i < 4; ++i) ask_all(about_lease("LeaseTimeToLive", pick(leases_), true));
    wait_for_background(yield);
    const auto is_settled = [this](std::int64_t id) {
      const referee::LeaseLife* const lease = find_lease(id);
      if (lease == nullptr || lease->ttl <= kShortTtl) return lease == nullptr;
      return lease->ttl > kLongTtl || !lease->may_get_checkpoints ||
             lease->checkpoints.rbegin()->second != 0;
    };
    while (!std::ranges::all_of(leases_, is_settled)) sleep(yield, milliseconds(100));
    for (int i = 0; i < 3; ++i) {
      const std::int64_t lease = pick(leases_);
      if (find_lease(lease) == nullptr) ask_all(i == 0 ? attachment(lease) : question(lease));
    }
    ask_all(list());
    wait_for_background(yield);
  }

  // Two members act as leaders only for moments, which calls at drawn times would seldom meet.
  void stay_with_old_leaders(Yield& yield) {
    const auto term_of = [this](const Server& one) { return referee_.member(one.node).leads_in; };
    for (; !context_.faults_over; sleep(yield, milliseconds(25))) {
      const Server& newest = *std::ranges::max_element(context_.servers, {}, term_of);
      for (const Server& old : context_.servers) {
        if (!term_of(old) || term_of(old) >= term_of(newest)) continue;
        const std::string root = referee_.root_token();
        const std::int64_t id = draw_lease();
        ask_at(yield, newest, find_lease(id) ? about_lease("LeaseRevoke", id) : grant(id, 2), root);
        ask_at(yield, old, question(id), root);
      }
    }
  }

  // Mostly one that exists.
  std::int64_t draw_lease() {
    for (int tries = one_in(4) ? 1 : 10;;) {
      const std::int64_t lease = pick(leases_);
      if (--tries == 0 || find_lease(lease) != nullptr) return lease;
    }
  }

  void begin(Yield& yield) {
    const auto ttl = one_in(5) ? pick<std::int64_t>({-1, 0, 1, kLongestTtl, kLongestTtl + 1})
                               : pick<std::int64_t>({2, 2, kShortTtl, 4, 6, kLongTtl});
    const auto id = pick<std::int64_t>({0, unique_number(), pick(leases_), pick(kSharedLeases)});
    if (id != 0) ask_soon(question(id), referee_.root_token());
    const CallResult result = ask(yield, grant(id, ttl));
    const std::int64_t lease =
        id != 0 ? id : referee::parse<pb::LeaseGrantResponse>(result.message).id();
    if (lease != 0) leases_.push_back(lease);
    if (is_ok(result)) ask_all(question(lease));
  }

  // More than one command can revoke.
  void grant_many() {
    for (int i = 0; i < 28; ++i) {
      in_background([this, at = server(), id = leases_.emplace_back(unique_number())](Yield& own) {
        ask_at(own, at, grant(id, 2), referee_.root_token());
      });
    }
  }

  void renew_on_stream() {
    std::vector<Request> requests;
    for (int i = 0; i < 5; ++i) requests.push_back(about_lease("LeaseKeepAlive", draw_lease()));
    const Server member = pick(context_.servers);
    const Duration pause = one_in(2) ? up_to(milliseconds(400)) : Duration();
    stream(member, requests, pause, draw_token());
  }

  // Renews the lease, or replaces it by another with its id, while the leader may be revoking it.
  void meet_expiry(std::int64_t id) {
    const referee::LeaseLife* const lease = find_lease(id);
    if (lease == nullptr || lease->ttl > kShortTtl || context_.faults_over) return;
    const TrueTime when = lease->promised_until + up_to(milliseconds(550));
    in_background([this, id, when, replaces = one_in(2)](Yield& yield) {
      sleep(yield, std::max(when - context_.recorder.now(), Duration()));
      if (context_.faults_over) return;
      const std::string root = referee_.root_token();
      if (!replaces) return ask_all(about_lease("LeaseKeepAlive", id), root);
      in_background([=, this](Yield& own) { ask(own, grant(id, 2), root); });
      ask(yield, about_lease("LeaseRevoke", id), root);
    });
  }

  Request question(std::int64_t lease) {
    if (one_in(2)) return about_lease("LeaseKeepAlive", lease);
    return about_lease("LeaseTimeToLive", lease, one_in(2));
  }

  Request attachment(std::int64_t lease) {
    pb::PutRequest put;
    put.set_key(draw_key());
    put.set_value(std::to_string(unique_number()));
    put.set_lease(one_in(8) ? 0 : lease);
    return {"KV/Put", put};
  }

  static Request list() { return {"Lease/LeaseLeases", pb::LeaseLeasesRequest()}; }

  std::vector<std::int64_t> leases_{kSharedLeases.begin(), kSharedLeases.end()};
};

}  // namespace

std::unique_ptr<Node> make_lease_calls_client(ClientContext context) {
  return std::make_unique<LeaseCallsClient>(context);
}

}  // namespace plumbline::scenarios
