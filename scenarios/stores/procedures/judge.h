#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/client/recorder.h"
#include "scenarios/stores/procedures/process.h"
#include "scenarios/stores/procedures/store_kind.h"

namespace plumbline::procedures {

// Knows which store has acknowledged which key, from the processes that have answered. It asks no
// store for its opinion. Each key is written once.
class Judge {
 public:
  using Keys = std::set<std::int64_t>;

  Judge(Site& site, scenarios::Recorder& recorder) : site_(site), recorder_(recorder) {}

  // Both return whether the machine has answered.
  bool write(Yield& yield, World& world, const Machine& machine, std::uint32_t client);
  bool read(Yield& yield, World& world, const Machine& machine, std::int64_t key);
  // What the store of this machine must have.
  Keys keys_at(const Machine& machine) const;

  // What the operator knowingly gives up, until the next settle(). A store that begins on purpose
  // may take the place of the present one, and must have these keys.
  void allow_new_store(const Keys& keys);
  void give_up_except(const Keys& kept);
  void give_up_all() { give_up_except({}); }
  const Keys& present_keys() { return keys_[present_]; }
  bool expects_nothing() const { return has_given_up_ && of_new_store_ == Keys(); }
  // `status` has exited with 0 for the store of this machine, which is the only one from now on.
  void settle(const Machine& machine);

  // `plumbd init` has created an empty store on `machine`. That store may answer only when most of
  // the machines in its command have it, or when the operator has confirmed it.
  void note_init(std::uint64_t store, const Machine& machine);
  void note_confirmation(std::uint64_t store);
  // `plumbd init --restore` has created this store. Its first disk may be gone before it answers.
  void note_restore(std::uint64_t store) { restored_.insert(store); }

  // The cluster that the operator means: one that a command has made in place of the present one,
  // if that runs.
  std::uint64_t meant() const;

  // At intervals.
  void watch();
  void object(const char* property, const std::string& sentence);
  bool has_objected() const { return recorder_.objection().has_value(); }

 private:
  struct Init {
    const Machine* first = nullptr;
    std::size_t listed = 0;
    std::set<NodeId> joined = {};  // machines
  };

  struct Given {
    TrueTime since;
    std::uint64_t highest = 0;
  };

  std::uint64_t highest_given() const;
  bool has_majority(std::uint64_t store);
  // Returns the store that has answered; zero if its answers do not count.
  std::uint64_t admit(const Process* process);
  void check_revision(const Machine& machine, std::uint64_t store, std::uint64_t revision);
  void watch_outside(const Machine& machine);

  Site& site_;
  scenarios::Recorder& recorder_;
  std::int64_t next_key_ = 0;
  std::uint64_t present_ = 0;
  std::map<std::uint64_t, Keys> keys_;  // by store: the present one, and those begun on purpose
  std::optional<Keys> of_new_store_;
  bool has_given_up_ = false;
  // By store: the revisions or etags that clients have got. Then the highest one before the first
  // command since settle() that may make a new store, and that for each store made from old data.
  std::map<std::uint64_t, Given> given_;
  std::uint64_t highest_before_ = 0;
  std::map<std::uint64_t, std::uint64_t> floors_;
  std::map<std::uint64_t, Init> inits_;  // by store
  std::set<std::uint64_t> restored_;
  std::set<std::uint64_t> seen_;
  std::set<std::uint64_t> unreached_;      // founded where no survivor was in reach
  std::set<std::uint64_t> founded_empty_;  // its founder may be gone before a client reaches it
  std::map<NodeId, TrueTime>
      called_since_;  // by machine: the present store calls it, with a quorum
};

}  // namespace plumbline::procedures
