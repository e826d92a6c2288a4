#pragma once

#include <map>
#include <string>

#include "scenarios/stores/procedures/hands.h"

namespace plumbline::procedures {

// An operator who does what `status` and the logs advise, and nothing else.
class Advisee {
 public:
  Advisee(Console& console, Hands& hands) : console_(console), site_(console.site), hands_(hands) {}

  // Follows the advice until the store is whole, and reads all keys. False: the run cannot go on.
  bool settle();

 private:
  void read_logs(const Overview& overview);
  bool follow(const diagnosis::Finding& finding, bool accepts_loss);
  // False if the operator cannot do it.
  bool carry_out(const Advice& advice, Machine* machine);
  bool carry_out_at(Machine* machine, const Advice& advice);
  bool choose_cluster();
  bool start_listed(const Machine& waiting);
  bool accept_loss(const Advice& advice, Machine* machine);
  Machine* machine_of(NodeId node, const std::string& server) const;
  void restart(Machine& machine);
  void verify(const Overview& overview);

  Console& console_;
  Site& site_;
  Hands& hands_;
  std::map<std::string, int> tries_;  // by sentence
};

}  // namespace plumbline::procedures
