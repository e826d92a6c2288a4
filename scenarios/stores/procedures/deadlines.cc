#include "scenarios/stores/procedures/deadlines.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/base64.h"
#include "scenarios/stores/procedures/advisee.h"
#include "scenarios/stores/procedures/values.h"

namespace plumbline::procedures {
namespace {

const trace::Probe kKeyOutlivesIncident{"procedures.key_outlives_incident",
                                        trace::Probe::Need::kOptional};

constexpr std::int32_t kHeldTtlSeconds = 15;
constexpr Duration kHeldTtl = seconds(kHeldTtlSeconds);
// The manual's longest delay of an expiry, with time for an election.
constexpr Duration kExpiresLateBy = seconds(70);
constexpr const char* kHeldKey = "k5-held";
constexpr const char* kHeldLease = "7";

class Deadlines {
 public:
  Deadlines(Yield& yield, const scenarios::ClientContext& context, Console& console)
      : yield_(yield), context_(context), console_(console) {}

  void run() {
    site_.uses_init = true;
    hands_.deploy(static_cast<std::size_t>(context_.scenario.cluster.nodes.low), false);
    if (!Advisee(console_, hands_).settle()) return;
    incident_ = "its first write";
    for (const TrueTime end = console_.now() + kHeldTtl; !is_held_ && console_.now() < end;)
      is_held_ = create(any_machine());
    if (!is_held_) return object("advice-helps", "cannot be written");
    for (std::int64_t left = context_.slot.spec.operations.low; left > 0 && is_held_; --left) {
      cause_incident();
      renew_until_served();
    }
    if (is_held_) await_expiry();
  }

 private:
  std::size_t draw(std::size_t below) {
    return context_.random.below(Key("deadlines.draw").with(draws_++), below);
  }
  const Machine& any_machine() { return *site_.in_service()[draw(site_.in_service().size())]; }
  Call call(const Machine& at) const {
    return {yield_, context_.world, at.clients, context_.world.clock.now() + seconds(1)};
  }
  bool has_leases() const { return std::string_view(site_.kind.name) == "mvcc"; }
  void object(const char* property, const std::string& what) {
    is_held_ = false;
    console_.judge.object(property, "after " + incident_ + ", a key with a TTL of 15 s " + what);
  }

  bool create(const Machine& at) {
    console_.sleep(milliseconds(100));
    if (!has_leases()) return renew(at);
    send_json(call(at), "/v3/lease/grant", {{"ID", kHeldLease}, {"TTL", kHeldTtlSeconds}});
    const nlohmann::json put{{"key", encode_base64(kHeldKey)}, {"lease", kHeldLease}};
    return send_json(call(at), "/v3/kv/put", put).status == 200;
  }
  bool renew(const Machine& at) {
    if (!has_leases()) return change_key(site_.kind, call(at), {kHeldKey, "v", kHeldTtlSeconds});
    const http1::Reply reply = send_json(call(at), "/v3/lease/keepalive", {{"ID", kHeldLease}});
    return reply.status == 200 && parse_json_text(reply.body).contains("result");
  }

  // A write would create the key again, so the client looks first. Returns whether it has renewed.
  bool try_to_renew() {
    console_.sleep(milliseconds(300));
    bool has_renewed = false;
    for (const Machine* const at : site_.in_service()) {
      if (!is_held_ || has_renewed || !site_.is_up(*at)) continue;
      const std::optional<bool> is_there = site_.kind.access(call(*at), kHeldKey, false);
      if (is_there == false)
        object("lease-never-early", "is gone, although its client has always tried to renew it");
      has_renewed = is_there == true && renew(*at);
    }
    return has_renewed;
  }
  void renew_for(Duration time) {
    for (const TrueTime end = console_.now() + time; is_held_ && console_.now() < end;)
      try_to_renew();
  }
  void renew_until_served() {
    for (const TrueTime end = console_.now() + seconds(60); is_held_ && console_.now() < end;) {
      if (!try_to_renew() || !console_.status().is_whole() || !try_to_renew()) continue;
      return site_.simulation.trace().reached(kKeyOutlivesIncident);
    }
    if (is_held_) object("advice-helps", "cannot be renewed in a whole store for 60 s");
  }
  void await_expiry() {
    for (const TrueTime end = console_.now() + kHeldTtl + kExpiresLateBy; console_.now() < end;) {
      console_.sleep(seconds(1));
      if (site_.kind.access(call(any_machine()), kHeldKey, false) == false) return;
    }
    object("lease-not-for-ever", "is still there 85 s after its last renewal");
  }

  // By the manual, the keys of partitions also expire without a quorum, and on full disks.
  void cause_incident() {
    const Duration time = kHeldTtl + seconds(static_cast<std::int64_t>(1 + draw(10)));
    switch (draw(site_.kind.has_partitions() ? 2 : 5)) {
      case 0: return restore_with_late_members(time);
      case 1: return step_clocks();
      case 2: return lose_quorum(time);
      case 3: return spoil_disks({.full = true}, "full disks", time);
      default: return spoil_disks({.slow_percent = 3'000'000}, "disks that hang", time);
    }
  }

  void restore_with_late_members(Duration time) {
    using Kind = Step::Kind;
    incident_ = "a restore whose other members came late";
    const std::vector<Machine*> all = site_.in_service();
    hands_.carry_out({{Kind::kBackUp, all[0]}});
    for (Machine* const one : all) site_.empty(*one);
    hands_.restore(*all[0]);
    renew_for(time);
    for (Machine* const one : all) {
      if (site_.is_up(*one)) continue;
      hands_.enlist(*one);
      site_.start(*one);
      renew_for(seconds(1));
    }
  }

  // They are right again before any node starts.
  void step_clocks() {
    incident_ = "a jump of clocks";
    const Duration step =
        seconds(static_cast<std::int64_t>(20 + draw(20'000)) * (draw(4) == 0 ? -1 : 1));
    std::vector<Machine*> wrong = site_.in_service();
    wrong.resize(1 + draw(wrong.size()));
    for (const Machine* const one : wrong) site_.simulation.step_wall_clock(one->id, step);
    renew_for(seconds(static_cast<std::int64_t>(1 + draw(8))));
    for (const Machine* const one : wrong) site_.simulation.step_wall_clock(one->id, step * -1);
  }

  void lose_quorum(Duration time) {
    incident_ = "a time without a quorum";
    const Machine& survivor = any_machine();
    for (Machine* const one : site_.in_service()) {
      if (one != &survivor) site_.stop(*one);
    }
    renew_for(time);
    for (Machine* const one : site_.in_service()) {
      if (one != &survivor) site_.start(*one);
    }
  }

  // One disk may stay good, which is no quorum.
  void spoil_disks(const sim::DiskFaults& faults, const char* name, Duration time) {
    incident_ = name;
    const Machine* const spared = draw(2) == 0 ? &any_machine() : nullptr;
    for (const Machine* const one : site_.in_service()) {
      if (one != spared) site_.simulation.set_disk_faults(one->id, faults);
    }
    // A node notices a full disk when its log needs a new segment.
    for (int i = 0; i < 20 && faults.full; ++i) {
      change_key(site_.kind, call(any_machine()), {"ballast", make_noise(draws_, 10'000)});
      try_to_renew();
    }
    renew_for(time);
    for (const Machine* const one : site_.in_service())
      site_.simulation.set_disk_faults(one->id, {});
  }

  Yield& yield_;
  const scenarios::ClientContext& context_;
  Console& console_;
  Site& site_ = console_.site;
  Hands hands_{console_, [this](std::size_t below) { return draw(below); }};
  std::uint64_t draws_ = 0;
  std::string incident_;  // the last one
  bool is_held_ = false;
};

}  // namespace

void renew_through_incidents(Yield& yield, const scenarios::ClientContext& context,
                             Console& console) {
  Deadlines(yield, context, console).run();
}

}  // namespace plumbline::procedures
