// Nobody knows before a run which probes, marks and messages it will have. So faults pick as the
// run goes: the n-th occurrence of a name has a chance in proportion to 1 / n. A heartbeat and a
// vote are then picked about equally often, and a first occurrence is the most likely of all.

#include "scenarios/run/sim_moments.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/run/holds.h"
#include "scenarios/run/preemptions.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/run/windows.h"
#include "scenarios/spec/subject.h"
#include "sim/attempts.h"

namespace plumbline::scenarios {
namespace {

// The chances of a first occurrence, per million.
constexpr std::uint64_t kMarkedStallPpm = 1'000'000;
constexpr std::uint64_t kPortStallPpm = 150'000;
constexpr std::uint64_t kMessagePpm = 500'000;  // for each unit of the fault's amount
constexpr std::uint64_t kCallPpm = 300'000;     // less, because it holds up its connection
constexpr std::uint64_t kAnswerPpm = 500'000;
constexpr std::uint64_t kAnyAnswerPpm = 10'000;  // in addition, for each occurrence
constexpr std::uint64_t kProbeCuePpm = 1'000'000;
// A trigger becomes less selective while it waits, so that it fires in the end.
constexpr std::uint64_t kTriggerPpm = 120'000;
constexpr std::uint64_t kTriggerPpmPerMs = 150;
constexpr std::uint64_t kOwnTriggerPpm = 500'000;  // for each occurrence
constexpr Duration kLately = seconds(10);

constexpr std::uint64_t kUnusualMarksPpm = 400'000;  // the share of marks that a fault turns on
// Longer than callers wait before they try again on a new connection.
constexpr Duration kLateMax = seconds(12);
constexpr std::uint64_t kHalvingsMax = 6;
constexpr std::size_t kPicksKeptMax = 100;

struct Occurrence {
  std::string_view name;
  std::uint64_t number = 0;  // of this name in the run, from 1

  Key key(std::string_view purpose, std::uint32_t fault) const {
    return Key(purpose, name).with(fault).with(number);
  }
};

class SimMoments final : public Moments, private sim::Interceptor {
 public:
  explicit SimMoments(SimCluster& cluster)
      : cluster_(cluster),
        simulation_(cluster.simulation()),
        random_(simulation_.random()),
        stores_(cluster.nodes().size()),
        holds_(cluster, simulation_) {
    simulation_.set_interceptor(this);
  }
  ~SimMoments() override { simulation_.set_interceptor(nullptr); }

  void await(const Fault& fault, UniqueFunction<void(const Sighting&)> strike) override {
    if (fault.trigger->holds_task) {
      return windows_.await(
          fault, [this, id = fault.id, strike = std::move(strike)](const Sighting& seen) mutable {
            met_[id].insert(seen.probe);
            strike(with_peer(seen));
          });
    }
    Waiting waiting{*fault.trigger, cluster_.now(), std::move(strike)};
    if (fault.trigger->at_own_node) {
      waiting.node = cluster_.nodes().at(fault.nodes.empty() ? 0 : fault.nodes.front() - 1);
      waiting.chosen = choose_probe(fault.id, waiting.node);
    }
    waiting_.emplace(fault.id, std::move(waiting));
  }
  void begin(const Fault& fault) override {
    if (!fault.trigger) active_.push_back(fault);  // a stall with a trigger has its task already
  }
  void end(std::uint32_t fault) override {
    std::erase_if(active_, [fault](const Fault& one) { return one.id == fault; });
    windows_.end(fault);
    holds_.release_all_of(fault);
  }
  std::vector<std::string> met_by(std::uint32_t fault) const override {
    const auto found = met_.find(fault);
    if (found == met_.end()) return preemptions_.places_of(fault);
    return {found->second.begin(), found->second.end()};
  }
  std::vector<std::string> picks_of(std::uint32_t fault) const override {
    const auto found = picks_.find(fault);
    return found == picks_.end() ? preemptions_.keys_of(fault) : found->second;
  }

 private:
  struct Waiting {
    Trigger trigger;
    TrueTime since;
    UniqueFunction<void(const Sighting&)> strike;
    NodeId node = {};         // with Trigger::at_own_node
    std::string chosen = {};  // likewise; empty: any probe
  };

  // Each that the node has reached lately is as likely as the next, however often it comes.
  std::string choose_probe(std::uint32_t fault, NodeId node) {
    std::vector<std::string_view> recent;
    for (const auto& [probe, time] : last_reached_[node]) {
      if (time > cluster_.now() - kLately) recent.push_back(probe);
    }
    if (recent.empty()) return {};
    return std::string(recent[random_.below(Key("moment.chosen").with(fault), recent.size())]);
  }

  bool is_store(NodeId node) const { return node && node.value <= stores_; }

  bool is_spared(NodeId node) const {
    return std::ranges::count(cluster_.scenario().on_hosts().spared, node.value) > 0;
  }

  Occurrence count(sim::Attempts& counts, std::string_view name) {
    return {name, counts.next(hash_name(name)) + 1};
  }

  static bool covers(const Fault& fault, NodeId node, std::string_view name) {
    return (fault.only.empty() || fault.only == name) &&
           (fault.nodes.empty() || std::ranges::count(fault.nodes, node.value) != 0);
  }

  bool picks(std::uint32_t fault, const Occurrence& one, std::uint64_t ppm) {
    const Key key = one.key("moment.picked", fault);
    if (!random_.chance(key, std::min<std::uint64_t>(ppm, 1'000'000))) return false;
    met_[fault].emplace(one.name);
    if (picks_[fault].size() == kPicksKeptMax) return true;
    // An override cannot name a key whose subject looks like its syntax.
    if (const auto named = Key::parse_hash(key.text()); named && *named == key.hash())
      picks_[fault].push_back(key.text());
    return true;
  }

  // Each magnitude is as likely as the next.
  Duration draw_time(const Key& key, Duration most) {
    const Duration top = most / (1 << random_.between(key.of("moment.halvings"), 0, kHalvingsMax));
    return random_.between(key.of("moment.time"), top / 2, top);
  }

  void started(NodeId node) override {
    if (is_store(node)) holds_.note_restart();
    preemptions_.note_start(node);
  }

  std::optional<sim::PreemptionOrder> order_preemption(NodeId node) override {
    const auto fault = std::ranges::find_if(active_, [&](const Fault& one) {
      return one.kind == FaultKind::kPreempt && is_store(node) && covers(one, node, {});
    });
    return preemptions_.order_for(node, fault == active_.end() ? nullptr : &*fault);
  }
  void preempted(NodeId node, const sim::Preemption& preemption) override {
    preemptions_.note(node, preemption);
  }

  void received(NodeId node, NodeId from) override {
    if (is_store(from) && from != node) peers_[node] = from;
  }

  void reached(NodeId node, std::string_view probe) override {
    // The probe of a client counts for its server.
    if (!is_store(node)) node = peers_[node];
    if (!node || is_spared(node)) return;
    const Occurrence one = count(probes_, probe);
    if (keeps_last_reached_) last_reached_[node][std::string(probe)] = cluster_.now();
    if (holds_.waits_for(Cue::Type::kProbe, node) &&
        random_.chance(one.key("moment.is_cue", 0), kProbeCuePpm / one.number)) {
      holds_.note_probe(node, probe);
    }
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      const auto trigger = next++;
      if (!fires(trigger->first, trigger->second, node, one)) continue;
      fire(std::move(trigger->second), {std::string(probe), node});
      waiting_.erase(trigger);
    }
  }

  bool fires(std::uint32_t fault, const Waiting& waiting, NodeId node, const Occurrence& one) {
    const Trigger& trigger = waiting.trigger;
    if (waiting.node && waiting.node != node) return false;
    if (trigger.reached_max != 0 && std::cmp_greater(one.number, trigger.reached_max)) return false;
    if (!trigger.probe.empty()) return trigger.probe == one.name && picks(fault, one, 1'000'000);
    // A request may lead to several calls, and each of them may be the one.
    if (waiting.node) {
      const bool is_choosy = cluster_.now() < waiting.since + kChosenMomentWithin;
      return (!is_choosy || waiting.chosen.empty() || waiting.chosen == one.name) &&
             picks(fault, one, kOwnTriggerPpm);
    }
    const auto waited_ms =
        static_cast<std::uint64_t>((cluster_.now() - waiting.since).ns / 1'000'000);
    return picks(fault, one, (kTriggerPpm + waited_ms * kTriggerPpmPerMs) / one.number);
  }

  // The peer is looked up after the event, in which the node may still send something.
  void fire(Waiting waiting, Sighting sighting) {
    cluster_.at(cluster_.now(),
                [this, strike = std::move(waiting.strike),
                 sighting = std::move(sighting)]() mutable { strike(with_peer(sighting)); });
  }

  Sighting with_peer(Sighting sighting) {
    if (const NodeId peer = peers_[sighting.node]) sighting.peer = peer;
    return sighting;
  }

  sim::Hold* hold_parcel(const sim::Parcel& parcel) override {
    received(parcel.from, parcel.to);
    if (!is_store(parcel.from) || !is_store(parcel.to) || parcel.from == parcel.to) return nullptr;
    last_sent_[{parcel.from, parcel.to}] = parcel.kind;
    holds_.note_request(parcel.from, parcel.kind);
    const Occurrence one = count(parcels_, parcel.kind);
    for (const Fault& fault : active_) {
      // A connection repeats nothing. A call is repeated by its caller, when the answer is late.
      const bool repeats = fault.kind == FaultKind::kLateDuplicate && !parcel.is_call;
      if (!repeats && fault.kind != FaultKind::kLateMessage) continue;
      if (!covers(fault, parcel.from, one.name)) continue;
      const std::uint64_t ppm =
          static_cast<std::uint64_t>(fault.amount) * (parcel.is_call ? kCallPpm : kMessagePpm);
      if (picks(fault.id, one, ppm / one.number)) return make_late(fault, parcel, one);
    }
    return nullptr;
  }

  sim::Hold* make_late(const Fault& fault, const sim::Parcel& parcel, const Occurrence& one) {
    const Key key = one.key("moment.cue", fault.id);
    sim::Hold hold{fault.id};
    if (fault.kind == FaultKind::kLateDuplicate) hold.part = sim::Hold::Part::kCopy;
    if (parcel.is_call && random_.below(key.of("moment.answer"), 3) == 0) {
      hold.part = sim::Hold::Part::kAnswer;
    }
    Cue cue = draw_cue(key, parcel);
    std::optional<Duration> limit;
    if (cue.type == Cue::Type::kNone || parcel.is_call) limit = draw_time(key, kLateMax);
    return holds_.add(std::move(hold), std::move(cue), limit);
  }

  Cue draw_cue(const Key& key, const sim::Parcel& parcel) {
    using enum Cue::Type;
    constexpr Cue::Type kWeighted[] = {kNone,  kNone,    kNewLeader, kRestart, kProbe,
                                       kProbe, kRequest, kRequest,   kRequest};
    const Cue::Type type = kWeighted[random_.below(key, std::size(kWeighted))];
    if (type != kProbe && type != kRequest) return {type};
    // Otherwise the cue would often belong to the same exchange as the message.
    const TrueTime from =
        cluster_.now() + milliseconds(cluster_.scenario().cluster.election_timeout_ms.low) / 2;
    return {type, parcel.to, type == kRequest ? last_sent_[{parcel.to, parcel.from}] : "", from};
  }

  sim::Hold* hold_task(NodeId node, std::string_view point, bool is_marked) override {
    if (!is_store(node)) return nullptr;
    const Occurrence one = count(points_, point);
    if (sim::Hold* const hold = windows_.meet(node, point, one.number)) return hold;
    for (const Fault& fault : active_) {
      if (fault.kind != FaultKind::kStall || !covers(fault, node, point)) continue;
      if (!picks(fault.id, one, (is_marked ? kMarkedStallPpm : kPortStallPpm) / one.number))
        continue;
      return holds_.add({fault.id}, {},
                        draw_time(one.key("moment.time", fault.id), microseconds(fault.amount)));
    }
    return nullptr;
  }

  // The task repeats its call soon, or under another leader, or when all others have given up on
  // it.
  sim::Hold* drop_answer(NodeId node, std::string_view call) override {
    for (const Fault& fault : active_) {
      if (fault.kind != FaultKind::kLostAnswer || !is_store(node) || !covers(fault, node, call))
        continue;
      const Occurrence one = count(answers_, call);
      if (!picks(fault.id, one, kAnyAnswerPpm + kAnswerPpm / one.number)) continue;
      const Key key = one.key("moment.cue", fault.id);
      const Duration most = microseconds(fault.amount);
      switch (random_.below(key, 4)) {
        case 0: return holds_.add({fault.id}, {Cue::Type::kNewLeader}, most);
        case 1: return holds_.add({fault.id}, {}, most);
        case 2: return holds_.add({fault.id}, {}, draw_time(key, most));
        default: return holds_.add({fault.id}, {}, Duration());
      }
    }
    return nullptr;
  }

  bool takes_unusual_path(NodeId node, std::string_view mark) override {
    if (!is_store(node)) return false;
    const Occurrence one = count(paths_, mark);
    return std::ranges::any_of(active_, [&](const Fault& fault) {
      return fault.kind == FaultKind::kUnusualPath && covers(fault, node, mark) &&
             is_turned_on(fault, mark) &&
             picks(fault.id, one, static_cast<std::uint64_t>(fault.amount));
    });
  }

  bool is_turned_on(const Fault& fault, std::string_view mark) {
    if (!fault.only.empty()) return true;
    const Key key = Key("moment.on", mark).with(fault.id);
    const auto [known, is_new] = turned_on_.try_emplace(key.hash());
    if (is_new) known->second = random_.chance(key, kUnusualMarksPpm);
    return known->second;
  }

  SimCluster& cluster_;
  sim::Simulation& simulation_;
  KeyedRandom& random_;
  std::size_t stores_;
  Holds holds_;
  Windows windows_{cluster_, holds_};
  Preemptions preemptions_{random_};
  std::vector<Fault> active_;
  std::map<std::uint32_t, Waiting> waiting_;
  std::map<std::uint32_t, std::set<std::string>> met_;
  std::map<std::uint32_t, std::vector<std::string>> picks_;
  std::map<std::uint64_t, bool> turned_on_;
  const bool keeps_last_reached_ = cluster_.scenario().subject().has_hosts;
  std::map<NodeId, std::map<std::string, TrueTime>> last_reached_;  // by probe
  std::map<NodeId, NodeId> peers_;
  std::map<std::pair<NodeId, NodeId>, std::string> last_sent_;  // the kind, by link
  sim::Attempts probes_;
  sim::Attempts parcels_;
  sim::Attempts points_;
  sim::Attempts paths_;
  sim::Attempts answers_;
};

}  // namespace

std::shared_ptr<Moments> make_moments(SimCluster& cluster) {
  if (std::ranges::none_of(cluster.scenario().faults, needs_moments)) return nullptr;
  return std::make_shared<SimMoments>(cluster);
}

}  // namespace plumbline::scenarios
