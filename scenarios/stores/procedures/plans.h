#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "scenarios/stores/procedures/site.h"

namespace plumbline::procedures {

// One step of a procedure of the manual.
struct Step {
  enum class Kind : std::uint8_t {
    // These can be done on the wrong node.
    kStop,
    kStart,
    kEmpty,
    kRemove,
    kRestore,
    kRecover,
    kForce,
    // These cannot.
    kEnlist,  // gives the machine the flags with which it joins
    kRetire,
    kRename,
    kBackUp,
    kDropFlags,
    kAwait,  // until `status` shows a whole store
    kClone,
    kDie,       // the machine and its disk are gone; this is no step of the operator
    kCutPower,  // nor is this
    kStage,     // gives a machine that was in service to a second cluster
    kInit,      // `plumbd init` without a backup, which no procedure has
    kCutOff,    // the machine is silent until the procedure ends; no step of the operator
  };

  Kind kind = Kind::kAwait;
  Machine* machine = nullptr;
  bool is_interrupted = false;
  bool lacks_volume = false;
  bool has_late_name = false;
  bool is_silent = false;  // a machine that dies sends no reset
};

using Plan = std::vector<Step>;
// Returns a number below its argument.
using Draw = std::function<std::size_t(std::size_t)>;

// Any procedure that fits the store as it is now.
Plan draw_procedure(Site& site, const Draw& draw);
// A power cut on all machines, or a second cluster on an address of the first.
Plan draw_incident(Site& site, const Draw& draw);
// A machine whose command creates a cluster loses its disk in a power cut, and boots first. The
// others then find a rival at its address. Empty if no machine has such a command.
Plan plan_rival(Site& site);
// Adds one slip. A slip knows the kinds of step, but nothing of the procedures.
void spoil(Plan& plan, Site& site, const Draw& draw);
// The flags for one occasion stay, and their nodes restart at the end. Few plans have such flags,
// so spoil() alone would seldom lead to a start with them.
void restart_with_flags(Plan& plan);
// Machines fall silent, and the operator takes a node that waits for one that needs `plumbd init`.
void add_silence_and_init(Plan& plan, Site& site, const Draw& draw);

std::string describe(const Step& step);

}  // namespace plumbline::procedures
