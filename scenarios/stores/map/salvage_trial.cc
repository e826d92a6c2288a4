#include "scenarios/stores/map/salvage_trial.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/log/owner.h"
#include "nodes/map/node.h"
#include "nodes/replica/codec.h"
#include "nodes/service/salvage/recover.h"
#include "nodes/service/salvage/report.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kSalvageStepWithin = seconds(30);
constexpr Duration kSoleMemberSettles = milliseconds(500);
constexpr std::uint64_t kCallsOfRecovery = 70;

class SalvageTrial {
 public:
  using Problem = std::optional<std::string>;

  SalvageTrial(SalvageSample sample, const sim::Options& options)
      : sample_(std::move(sample)), node_(sample_.options.log.identity.node), simulation_(options) {
    sample_.options.log_bytes_max = 0;
    sample_.options.apply_pause = {};
    simulation_.add_node(node_, name_of(node_), [this](World& world) -> std::unique_ptr<Node> {
      if (recovered_) return std::make_unique<map::Node>(world, sample_.options);
      world.tasks.spawn("salvage",
                        [this, &world](Yield& yield) { recovered_ = recover(yield, world); });
      return std::make_unique<Node>();
    });
    simulation_.swap_disk(node_, sample_.disk);
  }

  Problem run() {
    const bool is_damaged = draw(6) == 0 ? remove_file() : damage(draw(4));
    crashes_left_ = draw(3);
    while (!recovered_) {
      simulation_.start(node_);
      wait_for([this] { return recovered_.has_value(); });
      if (!recovered_ && simulation_.is_up(node_)) return "the recovery does not end";
      simulation_.power_loss(node_);
    }
    if (!*recovered_) {
      if (is_damaged && !reach_ && recovered_->error().code == Errc::kCorrupt) return std::nullopt;
      return "the recovery fails: " + recovered_->error().message();
    }
    if (!is_damaged && (admits_loss_ || !report_.ends_with(" none\n"))) {
      return "the survey finds damage on a healthy disk: " + report_;
    }
    const LogIndex durable = sample_.digests.rbegin()->first;
    if (reach_ < durable && !admits_loss_) {
      return "the recovery keeps " + std::to_string(reach_.value) + " of " +
             std::to_string(durable.value) + " durable entries, and lists no loss";
    }
    if (Problem problem = check_new_store()) return problem;
    return check_further_damage();
  }

 private:
  Status recover(Yield& yield, World& world) {
    const auto image = simulation_.current_image(node_);
    const directory::Place place{*image, image.get(), "data", log::read_owner};
    const auto contents = directory::read_contents(place);
    if (!contents) return contents.error();
    const directory::Owner owner{node_, sample_.options.self, sample_.options.log.identity.cluster};
    if (image->list(Yield::never(), directory::kRecoveredLog) &&
        directory::decide_start(place, contents->identity ? contents->owner() : owner, true)) {
      return Error{Errc::kInvalid, "a node could start although its recovery was interrupted"};
    }
    auto survey = salvage::take_survey(yield, world, owner);
    if (!survey) return survey.error();
    const auto losses = salvage::losses_of(*survey);
    if (!losses) return losses.error();
    // The operator has agreed to what the first survey has shown.
    if (!reach_) note_survey(*contents, *survey, *losses);
    if (crashes_left_ > 0) {
      --crashes_left_;
      simulation_.crash_in_disk_call(node_, sim::CrashKind::kPower, draw(kCallsOfRecovery));
    }
    survey->log_options.segment_bytes = sample_.options.log.segment_bytes;
    return salvage::recover(yield, world, *survey);
  }

  void note_survey(directory::Contents contents, const salvage::Survey& survey,
                   const std::vector<std::string>& losses) {
    reach_ = survey.groups.at(salvage::kMainGroup).reach();
    admits_loss_ = std::ranges::any_of(
        losses, [](const std::string& loss) { return !loss.starts_with("any writes that only"); });
    contents.identity = directory::Identity{survey.owner, {}};  // few simulated nodes have the file
    salvage::Report report(contents);
    report.add(survey);
    report_ = report.text();
  }

  Problem check_new_store() {
    if (!start_and_lead())
      return "the new store does not serve: " + describe() + "; the survey: " + report_;
    if (member().identity() == sample_.identity) return "the new store has the old identity";
    const auto expected = sample_.digests.find(reach_);
    if (admits_loss_ || expected == sample_.digests.end() ||
        expected->second == member().state().digest()) {
      return std::nullopt;
    }
    return "the new store does not have the state after entry " + std::to_string(reach_.value) +
           ": " + describe();
  }

  Problem check_further_damage() {
    if (draw(2) == 0) member().renew_snapshot();
    for (std::uint64_t left = draw(4); left > 0; --left) {
      member().propose(replica::encode(replica::Command{.key = "salvaged"}),
                       [](const replica::Reply&) {});
    }
    simulation_.run_for(kSoleMemberSettles);
    if (!simulation_.is_up(node_)) return "the new store halts: " + describe();
    const std::uint64_t digest = member().state().digest();
    simulation_.power_loss(node_);
    const bool is_damaged = damage(1);
    if (draw(2) == 0) {
      sample_.options.members = {{sample_.options.self, node_}};
      sample_.options.join = false;
    }
    if (start_and_lead() ? member().state().digest() == digest : is_damaged) return std::nullopt;
    return "the new store has lost its state in a restart: " + describe();
  }

  bool start_and_lead() {
    simulation_.start(node_);
    return wait_for([this] {
      const raft::Raft* const core = member().core();
      return core != nullptr && core->leading() != nullptr && member().identity() &&
             member().applied() == core->last_index();
    });
  }

  // False if the node is down, or the time is over.
  bool wait_for(const auto& holds) {
    simulation_.run_until([&] { return !simulation_.is_up(node_) || holds(); },
                          simulation_.now() + kSalvageStepWithin);
    return simulation_.is_up(node_) && holds();
  }

  bool damage(std::uint64_t bits) {
    bool is_damaged = false;
    for (; bits > 0; --bits) {
      const sim::Area area{.prefix = draw(4) == 0 ? "snapshots/" : "log/"};
      is_damaged = simulation_.rot(node_, Key("salvage.rot").with(draws_), area) || is_damaged;
    }
    return is_damaged;
  }

  bool remove_file() {
    std::vector<std::string> paths;
    for (const auto& [path, name] : simulation_.disk(node_).names()) {
      if (!name.is_directory()) paths.push_back(path);
    }
    simulation_.wipe_disk(node_, paths[draw(paths.size())]);
    return true;
  }

  replica::Group& member() const {
    return *replica::replica_in(simulation_.node(node_))->group(salvage::kMainGroup);
  }
  std::string describe() const {
    if (!simulation_.is_up(node_)) return simulation_.halted(node_);
    return member().core() == nullptr ? "recovering" : member().describe();
  }
  std::uint64_t draw(std::uint64_t bound) {
    return simulation_.random().below(Key("salvage.choice").with(++draws_), bound);
  }

  SalvageSample sample_;
  const NodeId node_;
  std::uint64_t draws_ = 0;
  std::uint64_t crashes_left_ = 0;
  std::optional<Status> recovered_;
  LogIndex reach_;
  bool admits_loss_ = false;
  std::string report_;
  sim::Simulation simulation_;
};

}  // namespace

std::optional<SalvageSample> take_salvage_sample(const RaftCluster& cluster, NodeId node) {
  const replica::Replica* const running = cluster.replica_on(node);
  if (running == nullptr || cluster.disk_was_damaged(node)) return std::nullopt;
  const raft::Raft& core = *running->core();
  const raft::GroupIdentity identity = running->group(salvage::kMainGroup)->identity();
  LogIndex index = running->applied();
  if (!identity || index < std::max(core.base().index, LogIndex(2)) ||
      index > core.durable_index()) {
    return std::nullopt;
  }
  SalvageSample sample{cluster.options_of(node), cluster.simulation().disk(node).copy(), identity};
  replica::StateMachine map = running->machine();
  sample.digests[index] = map.digest();
  while (index < core.durable_index()) {
    index = index.next();
    const raft::Entry& entry = core.entry(index);
    if (entry.kind == raft::EntryKind::kCommand) {
      map.apply(index, *replica::decode_command(entry.payload.view()));
    }
    sample.digests[index] = map.digest();
  }
  return sample;
}

std::optional<std::string> try_salvage(SalvageSample sample, std::uint64_t seed) {
  sim::Options options;
  options.seed = seed;
  return SalvageTrial(std::move(sample), options).run();
}

}  // namespace plumbline::scenarios
