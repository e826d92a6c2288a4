#include <algorithm>
#include <utility>

#include "nodes/etcd/members/sole_member.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/defaults.h"
#include "nodes/replica/origin_file.h"
#include "nodes/service/directory/start.h"
#include "nodes/service/salvage/recover.h"
#include "nodes/service/startup/member.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/world/aside.h"
#include "scenarios/stores/procedures/process.h"
#include "scenarios/stores/procedures/store_kind.h"

namespace plumbline::procedures {
namespace {

class RaftProcess final : public Process, private startup::Host {
 public:
  RaftProcess(Site& site, Machine& machine, World& world)
      : Process(site, machine, world), program_(machine.program) {
    begin([this](Yield& yield) {
      yield_ = &yield;
      read_flags(owner());
      const auto found = [&] { return replica::read_origin_file(yield, world_.disk).store(); };
      if (is_init()) return end_init(startup::create_cluster(plan_, *this), found);
      return program_ == Machine::Program::kNode ? member_.start() : recover(yield);
    });
  }

  std::uint64_t store() const override { return member_.store(); }
  std::uint64_t rival() const override {
    wire::Status status;
    if (node_) node_->options().describe(status);
    return status.rival();
  }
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
  const replica::Replica* running_replica() const override {
    return node_ && node_->core() != nullptr && !node_->has_forgotten() ? node_.get() : nullptr;
  }

 private:
  replica::Group& group() const { return *node_->group(options_.group); }
  bool is_init() const { return program_ == Machine::Program::kInit; }
  directory::Place place() const {
    return {world_.disk, &world_.disk, machine().clients.host, nullptr, unit().no_bootstrap};
  }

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
    options_.join = found.node && unit().peers.empty() && self != NodeId(1);
    options_.log.identity = {.cluster = 1, .node = self};
    options_.log.segment_bytes = 64 << 10;
    options_.client_address = machine().clients;
    options_.listen_first = startup::kListenFirst;
    options_.needs_confirmation = unit().peers.empty();
    options_.notice = notices();
    options_.advised = advice();
    options_.log.many_groups = is_init() && site_.kind.has_partitions();
    plan_.join = {.store = site_.kind.name,
                  .node = unit().node,
                  .expected = unit().expected,
                  .waits = unit().no_bootstrap};
    if (unit().joins) plan_.join.servers = contacts();
    plan_.backup = backup_.get();
    plan_.forces_new_cluster = unit().forces_new_cluster;
  }

  // A list keeps the address of a machine that was given to another cluster. With the commands of
  // 0.4.0, that is safe only for a node with data. If no other machine is left, it keeps theirs
  // too: a list with only the other cluster would tell an empty node to join that. So would a list
  // whose other machines are all empty, because that is how a cluster of one node grows.
  std::vector<Address> contacts() const {
    const bool is_outdated = !is_init() && (unit().no_bootstrap || owner().node) &&
                             std::ranges::any_of(site_.machines, &Machine::is_staging);
    const bool is_last = site_.in_service().size() == 1;
    const bool has_data = std::ranges::any_of(site_.in_service(), [this](const Machine* one) {
      return !site_.simulation.disk(one->id).names().empty();
    });
    std::vector<Address> servers;
    for (const Machine& one : site_.machines) {
      if (one.is_in_service ||
          (is_outdated && ((one.is_staging && has_data) || (is_last && one.node))))
        servers.push_back(one.clients);
    }
    if (servers.empty()) servers.push_back(machine().clients);
    return servers;
  }

  std::optional<directory::Contents> read_directory() override {
    auto found = directory::read_contents(place());
    if (found && found->has_data) found->is_unfinished = startup::is_unfinished(world_.disk);
    return found ? *found : directory::Contents{.has_data = true};
  }

  Status run_outside(Purpose /*purpose*/, const Task& task) override {
    const auto route = [this](NodeId node, const Address& address) {
      const Process* const peer = site_.process_at(address);
      return peer != nullptr && peer->node() == node ? peer->machine().clients
                                                     : Address{machine().clients.host, kPeerPort};
    };
    return task(*yield_, {world_, world_, route}, outside_);
  }
  void report_waiting(const std::string& line) override { site_.tell(machine(), line); }

  Status open_directory() {
    const auto start = directory::decide_start(
        place(), {options_.log.identity.node, options_.self, 1, site_.kind.name},
        /*accepts_later_replica=*/true);
    if (!start) return start.error();
    Yield& yield = Yield::never();
    if (start->identity.incarnation != Incarnation(1)) return {};
    static_cast<void>(world_.disk.remove(yield, directory::kIdentityFile));
    const auto file = world_.disk.open(yield, directory::kIdentityFile, OpenMode::kCreate);
    Status done = file ? (*file)->write(yield, 0, encode(start->identity)) : file.error();
    if (done) done = (*file)->sync(yield);
    return done ? world_.disk.sync_directory(yield, "") : done;
  }

  Result<Ports> open() override {
    const bool may_found = !owner().node && !unit().joins && !unit().no_bootstrap;
    // plumbd writes that file by other calls, which are atomic.
    const auto planned = machine().command ? machine().command->interruption : nullptr;
    const bool was_armed = planned && std::exchange(planned->is_armed, false);
    if (const Status opened = open_directory(); !opened) return opened.error();
    if (was_armed) planned->is_armed = true;
    machine().advice.reset();
    own_ = &listen_as(options_.log.identity.node);
    if (is_init()) return Ports{*own_, *this, book_, options_.self};
    for (const auto& [node, address] : book_) set_peer(node, address);
    if (may_found) note_survivors();
    return Ports{*own_, *this, book_, options_.self};
  }

  void run(const std::function<void(Yield&)>& task) override { task(*yield_); }
  Status restore() override { return site_.kind.restore(*own_, options_, *backup_); }
  Status force_new_cluster() override {
    return status_of(etcd::become_sole_member(*own_, options_));
  }
  Result<replica::Replica*> make_node(World& world, replica::ReplicaOptions options) override {
    node_ = site_.kind.make_node(world, std::move(options));
    return node_.get();
  }

  void greeted_by(NodeId peer, bool has_store) override {
    if (!is_init()) member_.note_hello(peer, has_store);
  }
  void serves_clients() override { member_.begin(machine().clients, /*has_tls=*/false); }

  // `plumbd recover --accept-loss`.
  Status recover(Yield& yield) {
    if (!owner().node) return Error{Errc::kInvalid, "the directory has no store"};
    if (program_ == Machine::Program::kRecoverAside) {
      if (const auto taken = take_back(yield, world_.disk); !taken) return taken.error();
    }
    const auto survey = salvage::take_survey(yield, world_, owner(), site_.kind.engine);
    Status done = survey ? status_of(salvage::losses_of(*survey)) : survey.error();
    if (done) done = salvage::recover(yield, world_, *survey);
    if (done) finish("is now the only member of a new store");
    return done;
  }

  bool is_on_purpose() const override { return node_ && group().is_on_purpose(); }

  replica::ReplicaOptions options_ = replica::store_defaults();
  startup::Book book_;
  const Machine::Program program_;
  const std::shared_ptr<machine::Snapshot> backup_ =
      unit().restore ? machine::copied(unit().restore->bytes) : nullptr;
  Yield* yield_ = nullptr;  // of the task that starts the node
  World* own_ = nullptr;
  std::shared_ptr<void> outside_;
  startup::Plan plan_{options_, book_, machine().clients.host};
  startup::Member member_{plan_, *this};
  std::unique_ptr<replica::Replica> node_;
};

}  // namespace

std::unique_ptr<Node> make_raft_process(Site& site, Machine& machine, World& world) {
  return std::make_unique<RaftProcess>(site, machine, world);
}

}  // namespace plumbline::procedures
