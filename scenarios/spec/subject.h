#pragma once

#include "scenarios/spec/scenario.h"

// The kinds of subjects. Only the code that makes or runs one kind names its row. All other code
// reads the members of Scenario::subject().
namespace plumbline::scenarios {

// Nodes that are linked into this program: our stores, or the service of a testbed's user.
extern const Subject kStoreSubject;
extern const Subject kMaelstromSubject;
extern const Subject kScriptSubject;
// A script that is generated from a line of --launch.
extern const Subject kLaunchSubject;
extern const Subject kComposeSubject;
extern const Subject kCommandSubject;

// Whether the script of the servers has the clients too. Otherwise they are those of the store that
// the scenario names.
inline bool has_script_clients(const Scenario& scenario) {
  return scenario.system == kScriptSubject.system;
}

}  // namespace plumbline::scenarios
