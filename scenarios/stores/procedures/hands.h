#pragma once

#include <map>
#include <memory>
#include <set>

#include "scenarios/stores/procedures/console.h"
#include "scenarios/stores/procedures/plans.h"

namespace plumbline::procedures {

// Carries out the steps of procedures, and keeps what the operator has done to the data.
class Hands {
 public:
  Hands(Console& console, Draw draw)
      : console_(console), site_(console.site), draw_(std::move(draw)) {}

  // Starts the first `count` machines: all with one list of peers, or one alone that the others
  // join.
  void deploy(std::size_t count, bool has_list);
  // The same with a command that lists all of them. The first `inits` machines run `plumbd init`.
  void deploy_listed(std::size_t count, bool has_list, std::size_t inits);
  // Afterwards, all volumes are mounted again, and no machine is cut off.
  void carry_out(const Plan& plan);

  // Whether the procedure has destroyed as many disks as a write is certain to be on.
  bool may_have_lost_writes() const {
    return destroyed_.size() > std::min<std::size_t>(members_.size(), 3) / 2;
  }
  bool has_destroyed_all() const { return destroyed_.size() == members_.size(); }
  bool has_only_backup() const { return has_destroyed_all() && backup_ != nullptr; }
  bool is_deploying() const { return members_.empty(); }
  // Gives the machine the flags that it had before --restore or --force-new-cluster.
  void take_back_flags(Machine& machine);
  void enlist(Machine& machine);
  void restore(Machine& machine);
  void restore_all();
  // The operator knows what the command may lose.
  void accept_loss_at(const Machine& machine);

 private:
  startup::Book prepare_site(std::size_t count, bool has_list);
  void take(const Step& step);
  void start(const Step& step);
  void empty(Machine& machine);
  void remove(const Machine& machine);
  void rename(Machine& machine);
  void clone(const Machine& original);
  void await();
  void confirm_and_await(Machine& machine);
  // Runs `plumbd init` with the flags of the machine. Returns whether that has succeeded.
  bool init(Machine& machine, std::shared_ptr<const Backup> backup, std::uint64_t share_of = 0);
  void init_by_mistake(Machine& machine);
  void stage(Machine& machine);
  void cut_power();
  Duration up_to(Duration most) { return most * static_cast<std::int64_t>(draw_(1000)) / 1000; }

  Console& console_;
  Site& site_;
  const Draw draw_;
  std::uint32_t last_number_ = 0;  // of a node of a ring, or of a name
  std::shared_ptr<const Backup> backup_;
  std::shared_ptr<const Backup> last_restored_;
  // Of the present procedure.
  std::shared_ptr<const Backup> restored_before_;
  std::map<NodeId, Unit> members_;  // by machine, as they were at its beginning
  std::set<NodeId> destroyed_;
  std::uint64_t restored_ring_ = 0;
  Judge::Keys settled_;  // all members had these at its beginning
};

}  // namespace plumbline::procedures
