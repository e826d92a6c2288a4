#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/election.pb.h"
#include "network/etcd/lock.pb.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/refereed_loop.h"
#include "scenarios/workload/dead_handles.h"

namespace plumbline::scenarios {
namespace {

using v3electionpb::LeaderKey;

// Sends every call of the services Lock and Election. A lease enters the same queue again and
// again, so the keys that the client has given up return with other revisions.
class ElectionClient final : public RefereedLoop {
 public:
  explicit ElectionClient(ClientContext context) : RefereedLoop(context), dead_(context, 3) {}

 private:
  static constexpr std::int64_t kLongTtl = 3600;

  struct Abandoned {
    Server member;
    TrueTime since;
    referee::Index entry;  // the last one at that time
    LeaderKey key = {};
  };

  void act(Yield& yield) override {
    if (!context_.faults_over && draw("election.gives_up", 10) == 0)
      in_background([this](Yield& own) { give_up_waiting(own); });
    const Bytes name = Bytes(referee::kQueueKeys) + pick({"a", "a", "ab"});
    if (find_lease(lease_) == nullptr) {
      if (lease_ != 0 && one_in(3)) ask(yield, entry(name, lease_, one_in(2)));
      if (lease_ == 0 || one_in(2)) lease_ = unique_number() * pick({1, 1, -1});
      if (!is_ok(ask(yield, grant(lease_, pick({2, 3}))))) return;
    }
    const std::optional<LeaderKey> own = find_key(name, lease_);
    switch (below(15)) {
      case 0: ask(yield, about_lease(pick({"LeaseRevoke", "LeaseKeepAlive"}), lease_)); return;
      case 1: return ask_all(about_name("Leader", name));
      case 2: return observe(name);
      case 3: return one_in(4) ? omit_field(yield) : enter(name);
      case 4:
      case 5:
        return dead_.try_one(key_for("election.dead", context_.slot.next_operation),
                             [this](const auto& key, const Server& at) { use_dead(key, at); });
      case 6:
      case 7:
      case 8:
        if (own) ask(yield, about_key("Proclaim", *own));
        break;
      case 9: return in_background([this](Yield& waiter) { wait_patiently(waiter); });
      default:
        if (own && is_ok(ask(yield, release(*own)))) dead_.keep(*own);
    }
    if (!own) enter(name);
  }

  // A client that never ends here shows a waiter or an observer that is never woken.
  void end(Yield& yield) override {
    dead_.try_all([this](const LeaderKey& key, const Server& at) { use_dead(key, at); });
    while (!hand_over(yield)) sleep(yield, milliseconds(50));
    wait_for_background(yield);
    for (const Abandoned& one : abandoned_) expect_withdrawn(yield, one);
  }

  // A waiter cancels its call, disconnects or reaches its deadline, and keeps its lease. Its second
  // call changes the value, which shows that the member knows the key.
  void give_up_waiting(Yield& yield) {
    Abandoned left{
        .member = server(), .since = context_.recorder.now(), .entry = referee_.ledger().last};
    const Bytes name = new_name();
    const std::int64_t lease = unique_number();
    if (!lead_new_queue(yield, name, unique_number(), lease)) return;
    const Instant until = one_in(3) ? after_ms(1'000) : Instant::never();
    std::vector<std::unique_ptr<StoreStream>> calls;
    const auto has_all_values = [&] {
      const referee::Ledger& ledger = referee_.ledger();
      const auto* const kv = ledger.key_at(referee::key_in_queue(name, lease), ledger.last);
      return kv != nullptr && kv->version() == std::ssize(calls);
    };
    while (calls.size() < 2) {
      calls.push_back(open(yield, left.member, entry(name, lease, false), until));
      if (!wait_until(yield, milliseconds(400), has_all_values)) return;
    }
    left.key = *find_key(name, lease);
    abandoned_.push_back(left);
    sleep(yield, up_to(seconds(2)));
    if (one_in(2)) return;
    for (auto& call : calls) {
      if (until == Instant::never()) call->cancel();
      idle_connections_.push_back(std::move(call));
    }
  }

  // A member that has restarted owes nothing, nor one that may not write for the caller any more.
  void expect_withdrawn(Yield& yield, const Abandoned& left) {
    const auto is_gone = [&] {
      return find_key(left.key.name(), left.key.lease()).value_or(LeaderKey()).rev() !=
             left.key.rev();
    };
    for (referee::Index index = left.entry; index <= referee_.ledger().last; ++index) {
      if (referee_.ledger().accounts_at(index).key != referee_.accounts().key) return;
    }
    if (is_gone() || referee_.member(left.member.node).started_at >= left.since ||
        !is_ok(ask_at(yield, left.member, grant(unique_number(), 2), referee_.root_token())))
      return;
    expect(wait_until(yield, seconds(5), is_gone), "lock-queue",
           left.member.address.host + " keeps " + left.key.key() + ", whose waiter has given up");
  }

  // Grants both leases. The first one leads.
  bool lead_new_queue(Yield& yield, const Bytes& name, std::int64_t first, std::int64_t second) {
    return std::ranges::all_of(
        std::array{grant(first, kLongTtl), grant(second, kLongTtl), entry(name, first, false)},
        [&](const Request& step) { return is_ok(ask(yield, step, referee_.root_token())); });
  }

  void enter(const Bytes& name) {
    in_background([this, at = pick(context_.servers), call = entry(name, lease_, one_in(3))](
                      Yield& yield) { ask_at(yield, at, call); });
  }

  void observe(const Bytes& name) {
    const std::string token = one_in(2) ? draw_token() : referee_.root_token();
    stream(pick(context_.servers), {about_name("Observe", name)}, {}, token);
  }

  void use_dead(const LeaderKey& key, const Server& at) {
    in_background([this, at, call = about_key(pick({"Proclaim", "Resign"}), key)](Yield& yield) {
      ask_at(yield, at, call);
    });
  }

  // Without a lease, the key stays for a minute, so it gets a queue of its own.
  void omit_field(Yield& yield) {
    if (one_in(2)) {
      ask(yield, entry(new_name(), 0, one_in(2)));
    } else {
      ask(yield, about_name(pick({"Proclaim", "Resign"}), {}));
    }
  }

  std::unique_ptr<StoreStream> open(Yield& yield, const Server& member, const Request& request,
                                    Instant until = Instant::never()) {
    auto call = open_judged_stream(yield, context_.world, context_.recorder, member, request.path,
                                   {until}, 0);
    call->write(yield, request.bytes);
    return call;
  }

  // The leader of a new queue leaves while a candidate and an observer arrive. Neither a deadline
  // nor an expiry ends their calls, so these hang if the member misses that moment.
  void wait_patiently(Yield& yield) {
    if (std::ranges::any_of(context_.scenario.faults, &Fault::stays)) return;
    const Bytes name = new_name();
    const std::int64_t first = unique_number();
    const std::int64_t second = unique_number();
    if (!lead_new_queue(yield, name, first, second)) return;
    const auto candidate = open(yield, server(), entry(name, second, one_in(2)));
    const auto observer = open(yield, server(), about_name("Observe", name));
    while (find_lease(first) != nullptr) {
      sleep(yield, up_to(milliseconds(30)));
      if (!is_ok(ask(yield, about_lease("LeaseRevoke", first), referee_.root_token())))
        sleep(yield, milliseconds(200));
    }
    if (!candidate->read(yield)) return;
    while (const std::optional<Bytes> report = observer->read(yield)) {
      if (referee::parse<v3electionpb::LeaderResponse>(*report).kv().lease() == second) return;
    }
  }

  // Four candidates enter a new queue. One gives up, one loses its lease, and the first resigns.
  // True if the last one then leads, and an observer has seen each value.
  bool hand_over(Yield& yield) {
    enum : std::uint8_t { kFirst, kLeaving, kRevoked, kLast };
    const Bytes name = new_name();
    const std::string root = referee_.root_token();
    const auto soon = [&](const auto& holds) { return wait_until(yield, seconds(2), holds); };
    const Instant until = context_.world.clock.now() + seconds(8);
    const auto begin = [&](const Request& request) {
      return open(yield, server(), request, until);
    };
    std::array<std::unique_ptr<StoreStream>, 4> calls;
    std::array<LeaderKey, 4> keys;
    for (std::size_t i = 0; i < calls.size(); ++i) {
      const std::int64_t lease = unique_number();
      const CallResult granted = ask(yield, grant(lease, kLongTtl), root);
      // A store at its quota owes no election. The workload `alarms` judges that refusal.
      if (!is_ok(granted)) return granted.problem.ends_with("database space exceeded");
      calls[i] = begin(entry(name, lease, false));
      if (!soon([&] { return find_key(name, lease).has_value(); })) return false;
      keys[i] = *find_key(name, lease);
    }
    const std::unique_ptr<StoreStream> observer = begin(about_name("Observe", name));
    calls[kLeaving]->cancel();
    return calls[kFirst]->read(yield) && observer->read(yield) &&
           soon([&] { return !find_key(name, keys[kLeaving].lease()); }) &&
           is_ok(ask(yield, about_lease("LeaseRevoke", keys[kRevoked].lease()), root)) &&
           !calls[kRevoked]->read(yield) &&
           is_ok(ask(yield, about_key("Proclaim", keys[kFirst]), root)) && observer->read(yield) &&
           is_ok(ask(yield, release(keys[kFirst]), root)) && calls[kLast]->read(yield) &&
           observer->read(yield);
  }

  Bytes new_name() { return referee::kQueueKeys + ("z" + std::to_string(unique_number())); }

  std::optional<LeaderKey> find_key(const Bytes& name, std::int64_t lease) const {
    const referee::Ledger& ledger = referee_.ledger();
    const auto* const kv = ledger.key_at(referee::key_in_queue(name, lease), ledger.last);
    if (kv == nullptr) return std::nullopt;
    LeaderKey key;
    key.set_name(name);
    key.set_key(kv->key());
    key.set_rev(kv->create_revision());
    key.set_lease(lease);
    return key;
  }

  Request entry(const Bytes& name, std::int64_t lease, bool is_lock) {
    v3electionpb::CampaignRequest request;  // a request for a lock lacks only the value
    request.set_name(name);
    request.set_lease(lease);
    if (is_lock) return {"/v3lockpb.Lock/Lock", request};
    request.set_value(std::to_string(unique_number()));
    return {"/v3electionpb.Election/Campaign", request};
  }

  Request release(const LeaderKey& key) {
    if (!one_in(3)) return about_key("Resign", key);
    v3lockpb::UnlockRequest request;
    request.set_key(key.key());
    return {"/v3lockpb.Lock/Unlock", request};
  }

  Request about_key(const std::string& method, const LeaderKey& key) {
    v3electionpb::ProclaimRequest request;
    *request.mutable_leader() = key;
    if (method == "Proclaim") request.set_value(std::to_string(unique_number()));
    return {"/v3electionpb.Election/" + method, request};
  }

  static Request about_name(const std::string& method, const Bytes& name) {
    v3electionpb::LeaderRequest request;
    request.set_name(name);
    return {"/v3electionpb.Election/" + method, request};
  }

  std::int64_t lease_ = 0;
  DeadHandles<LeaderKey> dead_;
  std::vector<Abandoned> abandoned_;
  std::vector<std::unique_ptr<StoreStream>> idle_connections_;
};

}  // namespace

std::unique_ptr<Node> make_election_client(ClientContext context) {
  return std::make_unique<ElectionClient>(context);
}

}  // namespace plumbline::scenarios
