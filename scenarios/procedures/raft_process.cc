#include <algorithm>

#include "nodes/etcd/members/sole_member.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/defaults.h"
#include "nodes/service/directory/start.h"
#include "nodes/service/salvage/recover.h"
#include "nodes/service/startup/introductions.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/world/aside.h"
#include "scenarios/procedures/process.h"
#include "scenarios/procedures/store_kind.h"

namespace plumbline::procedures {
namespace {

// Connects the parts of nodes/service/startup, in the order of real/process/replica_process.cc.
class RaftProcess final : public Process {
 public:
  RaftProcess(Site& site, Machine& machine, World& world) : Process(site, machine, world) {
    begin([this, program = machine.program](Yield& yield) {
      return program == Machine::Program::kNode ? run(yield) : recover(yield, program);
    });
  }

  std::uint64_t store() const override { return node_ ? group().identity().value : 0; }
  bool counts(NodeId member) const override {
    return node_ && node_->core() != nullptr &&
           std::ranges::any_of(node_->core()->configuration().seats, [&](const raft::Seat& one) {
             return one.node == member && one.start;
           });
  }
  bool is_only_voter() const override {
    return !node_ || node_->core() == nullptr ? book_.size() == 1 && !unit().joins
                                              : node_->core()->configuration().voters.size() == 1;
  }
  bool has_quorum() const override { return node_ && group().leading_term(); }

 private:
  replica::Group& group() const { return *node_->group(options_.group); }
  directory::Place place() const { return {world_.disk, &world_.disk, machine().clients.host}; }

  directory::Owner owner() const {
    const auto found = directory::read_contents(place());
    return found ? found->owner() : directory::Owner();
  }

  void read_flags(const directory::Owner& found) {
    const NodeId self = unit().node ? unit().node : found.node ? found.node : NodeId(1);
    book_ = unit().peers;
    book_[self] = {unit().name, kPeerPort};
    for (const auto& [node, address] : book_)
      options_.members.push_back({ReplicaId(node.value), node});
    options_.self = std::max(ReplicaId(self.value), found.replica);
    options_.join = found.node && (unit().joins || (unit().peers.empty() && self != NodeId(1)));
    options_.log.identity = {.cluster = 1, .node = self};
    options_.log.segment_bytes = 64 << 10;
    options_.client_address = machine().clients;
    options_.listen_first = startup::kListenFirst;
    options_.notice = notices();
    options_.advised = advice();
  }

  Status join(Yield& yield, bool has_data) {
    startup::JoinRequest request{
        .servers = {}, .store = site_.kind.name, .node = {}, .has_data = has_data};
    for (const Machine* const other : site_.in_service()) {
      if (other != &machine()) request.servers.push_back(other->clients);
    }
    if (request.servers.empty()) request.servers.push_back(machine().clients);
    const Status done =
        startup::repeat_join(yield, world_, has_data ? Duration() : startup::kJoinPatience,
                             startup::prepare_join(request, options_, book_, joined_),
                             [this](const std::string& line) { site_.tell(machine(), line); });
    return has_data ? Status() : done;
  }

  Status open_directory() {
    const auto start = directory::decide_start(
        place(), {options_.log.identity.node, options_.self, 1, site_.kind.name},
        /*accepts_later_replica=*/true);
    if (!start && start.error().advice == AdviceAction::kRepeatRecovery)
      advice()({Advice::Action::kRecover, options_.log.identity.node});
    if (!start) return start.error();
    Yield& yield = Yield::never();
    const auto file = world_.disk.open(yield, directory::kIdentityFile, OpenMode::kCreate);
    if (!file) return {};  // it is there
    Status done = (*file)->write(yield, 0, encode(start->identity));
    if (done) done = (*file)->sync(yield);
    return done ? world_.disk.sync_directory(yield, "") : done;
  }

  Result<wire::OriginFile> prepare(Yield& yield, World& world) {
    const auto backup = unit().restore ? machine::copied(unit().restore->bytes) : nullptr;
    startup::Occasion occasion{
        .listen = [&] { return startup::listen_for_callers(yield, world, options_); },
        .backup = backup.get(),
        .restore = [&] { return site_.kind.restore(world, options_, *backup); }};
    if (unit().forces_new_cluster)
      occasion.force_new_cluster = [&] {
        return status_of(etcd::become_sole_member(world, options_));
      };
    return startup::prepare_start(world, options_, occasion);
  }

  Status run(Yield& yield) {
    const directory::Owner found = owner();
    read_flags(found);
    Status done = unit().joins ? join(yield, static_cast<bool>(found.node)) : Status();
    if (done) done = open_directory();
    if (!done) return done;
    World& own = listen_as(options_.log.identity.node);
    for (const auto& [node, address] : book_) set_peer(node, address);
    if (!found.node && !unit().joins) note_survivors();
    startup::PeerLinks& links = *this;
    finder_ = std::make_unique<startup::PeerFinder>(own, links, book_, joined_);
    const Result<wire::OriginFile> origin = prepare(yield, own);
    if (!origin) return origin.error();
    introductions_ =
        std::make_unique<startup::Introductions>(own, own.transport, *finder_, *origin);
    introductions_->complete(options_);
    node_ = site_.kind.make_node(
        introduced_.emplace(World{own.self, own.incarnation, own.clock, own.tasks, *introductions_,
                                  own.streams, own.disk, own.random, own.workers, own.trace,
                                  own.memory}),
        options_);
    introductions_->follow(group());
    return {};
  }

  void greeted_by(NodeId peer, bool has_store) override { finder_->note_hello(peer, has_store); }

  void serves_clients() override {
    if (const Status own = check_joined_store(joined_, group(), machine().clients.host); !own)
      return exit(own.error());
    introductions_->begin(machine().clients, /*has_tls=*/false);
  }

  // `plumbd recover --accept-loss`.
  Status recover(Yield& yield, Machine::Program program) {
    if (!owner().node) return Error{Errc::kInvalid, "the directory has no store"};
    if (program == Machine::Program::kRecoverAside) {
      if (const auto taken = take_back(yield, world_.disk); !taken) return taken.error();
    }
    const auto survey = salvage::take_survey(yield, world_, owner(), site_.kind.engine);
    Status done = survey ? status_of(salvage::losses_of(*survey)) : survey.error();
    if (done) done = salvage::recover(yield, world_, *survey);
    if (done) world_.tasks.halt("is now the only member of a new store");
    return done;
  }

  bool is_on_purpose() const override { return node_ && group().is_on_purpose(); }

  replica::ReplicaOptions options_ = replica::store_defaults();
  startup::Book book_;
  startup::Joined joined_;
  std::unique_ptr<startup::PeerFinder> finder_;
  std::unique_ptr<startup::Introductions> introductions_;
  std::optional<World> introduced_;
  std::unique_ptr<replica::Replica> node_;
};

}  // namespace

std::unique_ptr<Node> make_raft_process(Site& site, Machine& machine, World& world) {
  return std::make_unique<RaftProcess>(site, machine, world);
}

}  // namespace plumbline::procedures
