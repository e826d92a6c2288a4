#include "scenarios/swarm/swarm_faults.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>

#include "nodes/base/assert.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/swarm/swarm_squeeze.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kUsPerMs = 1'000;
constexpr std::int64_t kBurstUs = 5 * kUsPerMs;
constexpr std::int64_t kCrowdUs = 2'000 * kUsPerMs;
// A store that is little used makes a disk call within so long.
constexpr std::int64_t kDiskCallUs = 2'000 * kUsPerMs;
// And one that may be cut off meanwhile writes something within so long.
constexpr std::int64_t kChangeUs = 3'000 * kUsPerMs;
constexpr std::int64_t kWriteUs = 6'000 * kUsPerMs;
// What depends on one node, or on one moment in which the group can spare one, finds its chance
// within so long, whatever else strikes.
constexpr std::int64_t kOnceUs = 9'000 * kUsPerMs;
// Damages that are to be met together lie so close, and everybody starts again so soon after.
constexpr std::int64_t kGatheredUs = 50 * kUsPerMs;
constexpr std::int64_t kMetUs = 500 * kUsPerMs;
// A store waits for some seconds before it repairs itself, and the repair takes some more.
constexpr Range kRepairUs(12'000 * kUsPerMs, 40'000 * kUsPerMs);
// Whatever strikes, strikes after every node was started once.
constexpr std::int64_t kFirstUs = kUsPerMs;

bool damages_writes(FaultKind kind) {
  return kind == FaultKind::kLostWrite || kind == FaultKind::kMisdirectedWrite;
}

// Such a fault waits until the cluster can spare its node.
bool takes_turns(const FaultShape& shape) {
  return shape.family == FaultFamily::kMembership || shape.family == FaultFamily::kOperator;
}

// Of paced faults. The second must still find something to strike, and leave a majority up.
bool may_overlap(const Fault& first, const Fault& second) {
  const FaultShape& one = shape_of(first.kind);
  const FaultShape& other = shape_of(second.kind);
  if (takes_turns(one) || takes_turns(other) || second.await_failover_ms) return false;
  if (one.has(FaultShape::kTakesDown | FaultShape::kDamages))
    return one.targets != Targets::kAll && other.family == FaultFamily::kNetwork;
  return !one.has(FaultShape::kCutsLinks) || other.family != FaultFamily::kNetwork;
}

// Draws the faults of one seed. Everything about the i-th fault is keyed by i, so that it does not
// depend on what the others are, but for bursts, which gather around the one before.
class FaultDraw {
 public:
  FaultDraw(const Scenario& scenario, const std::vector<WeightedKind>& kinds, KeyedRandom& random)
      : scenario_(scenario),
        swarm_(*scenario.swarm),
        kinds_(kinds),
        random_(random),
        nodes_(static_cast<std::uint32_t>(scenario.cluster.nodes.low)),
        end_us_(faults_end(scenario).ns / kUsPerMs),
        timeout_us_(scenario.cluster.election_timeout_ms.low * kUsPerMs),
        grace_us_(grace_ms(scenario.cluster) * kUsPerMs) {
    draw_schedule();
    draw_doomed_nodes();
    take_out_damage();
    constexpr std::uint64_t kAimedPpm[] = {0, 300'000, 700'000};
    aimed_ppm_ = kAimedPpm[random_.below(Key("swarm.aimed"), std::size(kAimedPpm))];
  }

  std::vector<Fault> run(std::int64_t count) {
    std::vector<Fault> faults;
    if (kinds_.empty()) count = 0;
    for (i_ = 0; i_ < static_cast<std::uint64_t>(count); ++i_) {
      faults.push_back(one(static_cast<std::uint64_t>(count)));
      before_us_ = faults.back().at.ns / kUsPerMs;
      before_end_us_ = before_us_ + faults.back().duration.ns / kUsPerMs;
    }
    replace_by_squeezes(faults);
    add_single_damages(faults);
    add_staying(faults);
    for (Fault& fault : faults) fault.insists = may_insist(fault.kind) && !fault.stays;
    return faults;
  }
  // Draws faults one after the other, until the time is over and each kind has had its turn.
  std::vector<Fault> run(const Pacing& pacing) {
    if (doomed_.empty()) doomed_ = some_of(Key("swarm.only_doomed"), nodes_, 1);
    shuffle_kinds();
    // One restart would hide a server that never writes again, so the whole seed decides.
    restarts_when_full_ = random_.chance(Key("swarm.restarts_when_full"), 500'000);
    std::vector<Fault> faults;
    bool overlaps = false;
    for (i_ = 0; i_ < kinds_.size() || before_end_us_ < end_us_; ++i_) {
      Fault fault = paced(pacing);
      // At most two faults come between two recoveries.
      overlaps = i_ > 0 && !overlaps && may_overlap(faults.back(), fault) &&
                 random_.chance(key("burst"), burst_ppm_);
      const std::int64_t at_us =
          overlaps ? between(key("at"), (before_us_ + before_end_us_) / 2, before_end_us_)
                   : before_end_us_ + between_ms(key("at"), pacing.interval_ms);
      fault.at = microseconds(at_us);
      if (!overlaps && pacing.await_recovery_ms > 0)
        fault.await_recovery_ms = pacing.await_recovery_ms;
      if (i_ >= kinds_.size() && fault.at + fault.duration / 2 > microseconds(end_us_)) break;
      before_us_ = at_us;
      before_end_us_ = std::max(before_end_us_, at_us + fault.duration.ns / kUsPerMs);
      faults.push_back(std::move(fault));
    }
    return faults;
  }
  void number_from(std::uint32_t first, std::vector<Fault>& faults) const {
    for (Fault& fault : faults) fault.id = first++;
  }

 private:
  Key key(const char* what) const { return Key("swarm.fault", what).with(i_); }
  std::int64_t between(const Key& key, std::int64_t low, std::int64_t high) {
    const std::int64_t top = std::max(low, high);
    return low +
           static_cast<std::int64_t>(random_.below(key, static_cast<std::uint64_t>(top - low) + 1));
  }

  std::int64_t between_ms(const Key& key, Range ms) {
    return std::max(kUsPerMs, between(key, ms.low * kUsPerMs, ms.high * kUsPerMs));
  }

  // A kind that can depose the leader comes first, while the cluster is fresh. A cut is best,
  // because the old leader goes on serving.
  void shuffle_kinds() {
    std::vector<WeightedKind> order;
    for (const auto place : shuffled(Key("swarm.order"), static_cast<std::uint32_t>(kinds_.size())))
      order.push_back(kinds_[place - 1]);
    std::iter_swap(order.begin(), std::ranges::max_element(order, {}, [](WeightedKind one) {
                     const FaultShape& shape = shape_of(one.kind);
                     return std::pair(shape.has(FaultShape::kDeposes),
                                      shape.has(FaultShape::kCutsLinks));
                   }));
    // The only node may stay down after damage, and no later kind would reach it.
    if (nodes_ == 1)
      std::ranges::stable_partition(order, std::not_fn(may_cost_the_node), &WeightedKind::kind);
    kinds_ = std::move(order);
  }

  // All of a fault but its time.
  Fault paced(const Pacing& pacing) {
    const bool is_first_of_kind = i_ < kinds_.size();
    Fault fault{.kind = is_first_of_kind ? kinds_[i_].kind : draw_kind(0)};
    const FaultShape& shape = shape_of(fault.kind);
    const bool deposes = shape.has(FaultShape::kDeposes) && nodes_ > 1 &&
                         (i_ == 0 || random_.chance(key("deposes"), 250'000));
    if (deposes && pacing.await_failover_ms > 0) fault.await_failover_ms = pacing.await_failover_ms;
    fault.at_leader = deposes || (is_aimed_when_drawn(fault.kind) &&
                                  random_.chance(key("at_leader"), aimed_ppm_ / 2));
    // A server notices even a quick restart. Other kinds must be long and strong at least once.
    Range length = pacing.length_ms;
    const std::int64_t spread = length.high - length.low;
    if (deposes || (is_first_of_kind && !shape.has(FaultShape::kTakesDown))) {
      length.low += spread * 2 / 3;
    } else if (random_.chance(key("quick"), 300'000)) {
      length.high = length.low + spread / 20;
    }
    const std::int64_t waits_us = takes_turns(shape) ? kChangeUs : 0;
    if (shape.lasts != Lasts::kInstant)
      fault.duration = microseconds(between_ms(key("duration"), length) + waits_us);
    fault.amount = draw_amount(shape, fault.duration, is_first_of_kind ? 2 : 1);
    if (fault.kind == FaultKind::kDiskFull && !restarts_when_full_) fault.amount = 0;
    if (fails_calls(fault.kind) && pacing.await_effect_ms > 0)
      fault.await_effect_ms = pacing.await_effect_ms;
    fault.nodes = paced_targets(shape, deposes);
    return fault;
  }

  // The first target moves on with each fault and each seed, so a few seeds reach all nodes. Many
  // servers need an operator after the loss of a majority, so only the kinds for all take one.
  std::vector<std::uint32_t> paced_targets(const FaultShape& shape, bool is_single) {
    if (shape.targets == Targets::kClients) {
      const auto clients = static_cast<std::uint32_t>(clients_of(scenario_));
      return some_of(key("targets"), clients, (clients + 1) / 2);
    }
    std::vector<std::uint32_t> nodes = draw_targets(shape);
    if (may_cost_the_node(shape.kind)) return nodes;
    const std::uint32_t minority = is_single || takes_turns(shape) ? 1 : (nodes_ - 1) / 2;
    if (shape.targets == Targets::kNodes || shape.targets == Targets::kSide)
      nodes.resize(std::min<std::size_t>(nodes.size(), std::max(1U, minority)));
    const auto turn = static_cast<std::uint32_t>((random_.seed() + i_) % nodes_);
    const std::uint32_t shift = nodes_ + turn - nodes.front();
    for (std::uint32_t& node : nodes) node = 1 + (node + shift) % nodes_;
    return nodes;
  }

  // How the seed's faults lie in time: evenly, in bursts, or all within a few moments of the run. A
  // burst strikes with the fault before it, or as that one ends: who comes back from a partition
  // just as his successor dies has the best chance to bring back what was given up.
  void draw_schedule() {
    constexpr std::uint64_t kBurstPpm[] = {0, 200'000, 200'000, 600'000};
    burst_ppm_ = kBurstPpm[random_.below(Key("swarm.bursts"), std::size(kBurstPpm))];
    last_us_ = end_us_ - std::min(end_us_ / 10, 500 * kUsPerMs);
    first_us_ = std::min(kFirstUs, last_us_);
    if (!random_.chance(Key("swarm.crowded"), 150'000)) return;
    first_us_ = between(Key("swarm.crowd"), first_us_, last_us_ - kCrowdUs);
    last_us_ = std::min(last_us_, first_us_ + kCrowdUs);
  }

  // Those that may be lost, all together: f of 2f + 1. Nodes that the scenario dooms anyway count
  // among them.
  void draw_doomed_nodes() {
    const std::uint32_t most = (nodes_ - 1) / 2 + (swarm_.damage_majority ? 1 : 0);
    std::set<std::uint32_t> given;
    for (const Fault& fault : scenario_.faults) {
      if (!may_cost_the_node(fault.kind) && !fault.stays) continue;
      for (const std::uint32_t node : fault.stays ? outside_of(fault) : fault.nodes) {
        given.insert(node);
      }
    }
    doomed_.assign(given.begin(), given.end());
    for (const std::uint32_t node : shuffled(Key("swarm.rotting"), nodes_)) {
      if (doomed_.size() >= most) break;
      if (given.count(node) == 0) doomed_.push_back(node);
    }
  }

  // Squeezes count among the seed's faults. The first ones, which give each kind its turn, stay.
  void replace_by_squeezes(std::vector<Fault>& faults) {
    const std::size_t kept = faults.size() >= 2 * kinds_.size() ? kinds_.size() : 0;
    const std::vector<Fault> squeezes =
        draw_squeezes(scenario_, doomed_, faults.size() - kept, random_);
    std::copy_backward(squeezes.begin(), squeezes.end(), faults.end());
  }

  // Where each doomed node is damaged exactly once, damage is not drawn like the rest.
  void take_out_damage() {
    if (!swarm_.damage_once) return;
    for (const WeightedKind& kind : kinds_) {
      if (damages(kind.kind)) damages_.push_back(kind.kind);
    }
    std::erase_if(kinds_, [](const WeightedKind& kind) { return damages(kind.kind); });
  }
  void add_single_damages(std::vector<Fault>& faults) {
    if (damages_.empty()) return;
    // Else the first is repaired from the others before the last is damaged.
    const bool gathered = swarm_.damage_majority && random_.chance(Key("swarm.gathered"), 500'000);
    const std::int64_t gather_us =
        between(Key("swarm.gathered_at"), first_us_, std::max(first_us_, end_us_ - kWriteUs));
    for (std::size_t n = 0; n < doomed_.size(); ++n, ++i_) {
      Fault fault;
      fault.kind = damages_[random_.below(key("kind"), damages_.size())];
      const FaultShape& shape = shape_of(fault.kind);
      fault.at = microseconds(gathered ? gather_us + between(key("gathered"), 0, kGatheredUs)
                                       : draw_time(fault.kind));
      fault.duration = microseconds(draw_duration(shape, end_us_ - fault.at.ns / kUsPerMs));
      fault.nodes = {doomed_[n]};
      fault.amount = 1;
      fault.where = draw_structure(fault.kind);
      faults.push_back(std::move(fault));
    }
    if (gathered) faults.push_back(everybody_starts_again(gather_us + kGatheredUs));
  }
  Fault everybody_starts_again(std::int64_t from_us) {
    Fault fault;
    fault.kind = FaultKind::kKillAll;
    const FaultShape& shape = shape_of(fault.kind);
    fault.at = microseconds(std::min(between(key("at"), from_us, from_us + kMetUs), end_us_ - 1));
    fault.duration = microseconds(draw_duration(shape, end_us_ - fault.at.ns / kUsPerMs));
    fault.nodes = draw_targets(shape);
    fault.amount = draw_amount(shape, fault.duration);
    ++i_;
    return fault;
  }

  // What stays strikes the doomed, so that everything together spares a majority.
  void add_staying(std::vector<Fault>& faults) {
    std::vector<FaultKind> can_stay;
    bool any_is_lost = false;
    for (const WeightedKind& kind : kinds_) {
      if (may_stay(kind.kind)) can_stay.push_back(kind.kind);
      any_is_lost |= may_cost_the_node(kind.kind);
    }
    for (const Fault& fault : faults) any_is_lost |= may_cost_the_node(fault.kind);
    const auto stay_ppm = static_cast<std::uint64_t>(swarm_.stay_ppm);
    if (can_stay.empty() || !random_.chance(Key("swarm.staying"), stay_ppm)) return;
    const auto wanted = static_cast<std::size_t>(swarm_.stay.low);
    const std::size_t count = std::min(wanted, doomed_.size());
    const std::vector<std::uint32_t> order =
        shuffled(Key("swarm.stay"), static_cast<std::uint32_t>(doomed_.size()));
    for (std::size_t n = 0; n < count; ++n, ++i_) {
      Fault fault;
      fault.kind = can_stay[random_.below(key("kind"), can_stay.size())];
      fault.stays = true;
      fault.at = microseconds(draw_time(fault.kind));
      fault.duration = milliseconds(scenario_.duration_ms) - fault.at;
      fault.nodes = {doomed_[order[n] - 1]};
      const FaultShape& shape = shape_of(fault.kind);
      if (shape.targets == Targets::kPair) fault.nodes.push_back(other_than(fault.nodes.front()));
      fault.amount = draw_amount(shape, fault.duration);
      // The others go on without anybody but him who leads them, so he is struck more often.
      const bool alone = count == 1 && damages_.empty() && !any_is_lost;
      fault.at_leader =
          alone && is_aimed_when_drawn(fault.kind) && random_.chance(key("at_leader"), 800'000);
      faults.push_back(std::move(fault));
    }
  }

  std::uint32_t other_than(std::uint32_t node) {
    const auto drawn = static_cast<std::uint32_t>(1 + random_.below(key("other"), nodes_ - 1));
    return drawn < node ? drawn : drawn + 1;
  }

  // Where snapshots are rare, whoever waits for one damages nothing.
  Structure draw_structure(FaultKind kind) {
    if (!damages(kind)) return Structure::kAny;
    constexpr std::int64_t kOften = 100;
    const bool snapshots = scenario_.cluster.snapshot_entries.low <= kOften;
    constexpr Structure kWeighted[] = {Structure::kAny, Structure::kAny, Structure::kLog,
                                       Structure::kState, Structure::kSnapshot};
    return kWeighted[random_.below(key("where"), std::size(kWeighted) - (snapshots ? 0 : 1))];
  }

  // The numbers 1 to n, in an order drawn.
  std::vector<std::uint32_t> shuffled(const Key& key, std::uint32_t n) {
    std::vector<std::uint32_t> numbers(n);
    std::iota(numbers.begin(), numbers.end(), 1);
    for (std::uint32_t left = n; left > 1; --left) {
      std::swap(numbers[left - 1], numbers[random_.below(key.with(left), left)]);
    }
    return numbers;
  }
  std::vector<std::uint32_t> some_of(const Key& key, std::uint32_t n, std::uint32_t size) {
    std::vector<std::uint32_t> numbers = shuffled(key, n);
    numbers.resize(size);
    return numbers;
  }

  Fault one(std::uint64_t count) {
    Fault fault;
    fault.kind = draw_kind(count);
    const FaultShape& shape = shape_of(fault.kind);
    fault.at = microseconds(draw_time(shape.kind));
    fault.duration = microseconds(draw_duration(shape, end_us_ - fault.at.ns / kUsPerMs));
    fault.nodes = draw_targets(shape);
    fault.amount = draw_amount(shape, fault.duration);
    fault.where = draw_structure(fault.kind);
    fault.at_leader =
        is_aimed_when_drawn(fault.kind) && random_.chance(key("at_leader"), aimed_ppm_);
    return fault;
  }

  // Where there are faults enough, every kind that is on strikes at least once.
  FaultKind draw_kind(std::uint64_t count) {
    if (count >= 2 * kinds_.size() && i_ < kinds_.size()) return kinds_[i_].kind;
    std::uint64_t total = 0;
    for (const WeightedKind& kind : kinds_) total += kind.weight;
    std::uint64_t pick = random_.below(key("kind"), total);
    for (const WeightedKind& kind : kinds_) {
      if (pick < kind.weight) return kind.kind;
      pick -= kind.weight;
    }
    return kinds_.back().kind;
  }

  // Damage waits for a write and a change for its turn, so they do not begin at the very end.
  std::int64_t draw_time(FaultKind kind) {
    // Mistakes strike one at a time, and only a whole store, so each may wait for long.
    if (family_of(kind) == FaultFamily::kOperator) return std::max(first_us_, draw_time() / 2);
    return std::min(draw_time(), std::max(first_us_, end_us_ - patience_us(kind)));
  }
  std::int64_t patience_us(FaultKind kind) const {
    if (needs_a_working_group(kind)) return kOnceUs;
    if (shape_of(kind).has(FaultShape::kOutlastsRepairs)) return kRepairUs.low;
    if (family_of(kind) == FaultFamily::kMembership) return kChangeUs;
    if (!damages_writes(kind)) return 0;
    return swarm_.damage_once ? kOnceUs : kWriteUs;
  }
  std::int64_t draw_time() {
    if (i_ == 0 || !random_.chance(key("burst"), burst_ppm_)) {
      return between(key("at"), first_us_, last_us_);
    }
    const bool relay = random_.chance(key("relay"), 500'000);
    const std::int64_t early = relay ? before_end_us_ - timeout_us_ / 2 : before_us_;
    const std::int64_t late = relay ? before_end_us_ + timeout_us_ / 2 : before_us_ + kBurstUs;
    const std::int64_t first = std::min(kFirstUs, end_us_ - 1);
    return between(key("at"), std::clamp(early, first, end_us_ - 1),
                   std::clamp(late, first, end_us_ - 1));
  }

  // Against the election timeout, for that is what a fault must outlast to be noticed: shorter,
  // about as long, much longer, which also outlasts the patience of clients.
  std::int64_t draw_duration(const FaultShape& shape, std::int64_t left_us) {
    if (shape.lasts == Lasts::kInstant) return 0;
    if (shape.lasts == Lasts::kEither && random_.chance(key("stays"), 500'000)) return 0;
    const std::uint64_t length = random_.below(key("length"), 10);
    Range range(timeout_us_ * 20, timeout_us_ * 50);
    if (length < 8) range = Range(timeout_us_, timeout_us_ * 10);
    if (length < 4) range = Range(timeout_us_ / 4, timeout_us_ * 2);
    // These faults close no connection, so they are noticed later.
    if (shape.family == FaultFamily::kNetwork || shape.kind == FaultKind::kPause)
      range = {length < 4 ? range.low : range.low + grace_us_, range.high + grace_us_};
    if (shape.kind == FaultKind::kKillInDiskCall)
      range = {range.low + kDiskCallUs, range.high + kDiskCallUs};
    // A change waits for a leader, for others, and for who is to catch up.
    if (shape.family == FaultFamily::kMembership)
      range = {range.low + kChangeUs, range.high + kChangeUs};
    if (damages_writes(shape.kind)) range = {range.low + kWriteUs, range.high + kWriteUs};
    if (shape.has(FaultShape::kOutlastsRepairs)) range = kRepairUs;
    // Other mistakes wait for its end, and an old copy strikes only then.
    if (shape.family == FaultFamily::kOperator) left_us = (left_us + 5) / 6;
    // Several leaders in a row.
    if (shape.kind == FaultKind::kLeaderHunt)
      range = {range.low + 4 * timeout_us_, range.high + 4 * timeout_us_};
    return std::clamp(between(key("duration"), range.low, range.high), std::int64_t{1}, left_us);
  }

  std::vector<std::uint32_t> draw_targets(const FaultShape& shape) {
    if (may_cost_the_node(shape.kind)) {
      return {doomed_[random_.below(key("targets"), doomed_.size())]};
    }
    if (shape.kind == FaultKind::kZoneOutage) return draw_zone();
    // What is damaged is not seen before it is read, which is when the node starts again.
    const bool restarts = shape.kind == FaultKind::kKill || shape.kind == FaultKind::kPowerLoss ||
                          shape.kind == FaultKind::kKillInDiskCall;
    if (restarts && may_damage() && random_.chance(key("rotten"), 500'000)) {
      return {doomed_[random_.below(key("targets"), doomed_.size())]};
    }
    switch (shape.targets) {
      case Targets::kAny:
      case Targets::kNodes: return some_of(key("targets"), nodes_, how_many(shape));
      case Targets::kAll: return shuffled(key("targets"), nodes_);
      case Targets::kSide: return some_of(key("targets"), nodes_, draw_size(1, nodes_ - 1));
      case Targets::kBridge: return some_of(key("targets"), nodes_, 1 + (nodes_ - 1) / 2);
      case Targets::kPair: return some_of(key("targets"), nodes_, 2);
      case Targets::kSeat: {
        const auto spares = static_cast<std::uint32_t>(scenario_.cluster.spares.low);
        return some_of(key("targets"), nodes_ + spares, 1);
      }
      case Targets::kClients: {
        const auto clients = static_cast<std::uint32_t>(clients_of(scenario_));
        return some_of(key("targets"), clients, draw_size(1, std::min(clients, 3U)));
      }
    }
    return {};
  }
  std::vector<std::uint32_t> draw_zone() {
    std::vector<std::uint32_t> nodes = shuffled(key("targets"), nodes_);
    const std::int64_t zone = scenario_.cluster.zone_of(nodes.front());
    std::erase_if(nodes, [&](std::uint32_t one) { return scenario_.cluster.zone_of(one) != zone; });
    return nodes;
  }

  bool may_damage() const {
    if (doomed_.empty()) return false;
    return !damages_.empty() ||
           std::any_of(kinds_.begin(), kinds_.end(),
                       [](const WeightedKind& weighted) { return damages(weighted.kind); });
  }
  std::uint32_t draw_size(std::uint32_t low, std::uint32_t high) {
    return static_cast<std::uint32_t>(between(key("size"), low, high));
  }

  // Bad weather on the network is everybody's as often as not. Of the rest most strikes one node,
  // some a minority, and now and then any number.
  std::uint32_t how_many(const FaultShape& shape) {
    const std::uint64_t dice = random_.below(key("how_many"), 10);
    if (shape.family == FaultFamily::kNetwork && dice < 5) return nodes_;
    if (dice < 6) return 1;
    if (dice < 9) return draw_size(1, std::max(1U, (nodes_ - 1) / 2));
    return draw_size(1, nodes_);
  }

  std::int64_t draw_amount(const FaultShape& shape, Duration duration, std::size_t weakest = 0) {
    const Range band =
        shape.strengths[weakest + random_.below(key("band"), shape.strengths.size() - weakest)];
    std::int64_t amount = between(key("amount"), band.low, band.high);
    if (shape.targets == Targets::kAll && nodes_ > 1) {
      amount = std::min(amount, duration.ns / (milliseconds(1).ns * (nodes_ - 1)));
    }
    // No drift or step at all would be no fault.
    if (shape.family == FaultFamily::kClock && shape.amount_low != 0 && amount == 0) return 1;
    return amount;
  }

  const Scenario& scenario_;
  const Swarm& swarm_;
  std::vector<WeightedKind> kinds_;
  std::vector<FaultKind> damages_;  // kinds of the damage that each doomed node meets once
  KeyedRandom& random_;
  std::uint32_t nodes_;
  std::int64_t end_us_;
  std::int64_t timeout_us_;
  std::int64_t grace_us_;
  std::uint64_t burst_ppm_ = 0;
  std::uint64_t aimed_ppm_ = 0;
  bool restarts_when_full_ = true;
  std::int64_t first_us_ = 0;
  std::int64_t last_us_ = 0;
  std::vector<std::uint32_t> doomed_;
  std::uint64_t i_ = 0;
  std::int64_t before_us_ = 0;
  std::int64_t before_end_us_ = 0;
};

}  // namespace

std::vector<Fault> draw_faults(const Scenario& scenario, const std::vector<WeightedKind>& kinds,
                               std::int64_t count, KeyedRandom& random) {
  if (kinds.empty() || count == 0) return {};
  FaultDraw draw(scenario, kinds, random);
  std::vector<Fault> faults = draw.run(count);
  std::uint32_t first = 1;
  for (const Fault& fault : scenario.faults) first = std::max(first, fault.id + 1);
  draw.number_from(first, faults);
  return faults;
}

std::vector<Fault> draw_faults(const Scenario& scenario, const std::vector<WeightedKind>& kinds,
                               const Pacing& pacing, KeyedRandom& random) {
  if (kinds.empty()) return {};
  FaultDraw draw(scenario, kinds, random);
  std::vector<Fault> faults = draw.run(pacing);
  draw.number_from(1, faults);
  return faults;
}

}  // namespace plumbline::scenarios
