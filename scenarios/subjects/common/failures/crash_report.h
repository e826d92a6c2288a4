#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "scenarios/run/run_result.h"
#include "sim/linux/debug/frames/frames.h"

// How stacks come into a verdict.
namespace plumbline::programs {

// Those of a process that has ended: what its runtime has printed into `log`, and `of_signal`. The
// one that tells most is first.
frames::Stacks stacks_of_end(frames::Stacks of_signal, std::string_view log);
// Appends `stacks` to `all`, as those of this node.
void add_stacks_of(const std::string& node, frames::Stacks stacks, frames::Stacks& all);

// For the end of a message: each line follows a newline, and has no control characters.
std::string paragraph_of(const frames::Stacks& stacks);
void show_stacks(const frames::Stacks& stacks, scenarios::RunResult& result);
// Puts the stacks of the calls that a crash point blames before those.
void show_callers(const std::string& lines, scenarios::RunResult& result);
// Whether the verdict is that nodes are stuck, so that their stacks may tell why.
bool needs_stacks(const scenarios::RunResult& result);
// Whether the stalls of that verdict name this server, or none at all.
bool is_under_suspicion(NodeId server, const std::vector<NodeId>& servers,
                        const scenarios::RunResult& result);

// For the verdict of an exit: makes its property independent of the log and the date, as far as
// the stacks allow, and names the function in its sentence.
void identify_exit(const frames::Stacks& stacks, scenarios::RunResult& result);

// These are about the details of identities; see scenarios/run/identity.h.
// Never empty.
std::string detail_of_hang(const frames::Stacks& stacks);
// The message of an abort, or the stuck goroutines for which Go has ended a program.
std::string detail_of_end(std::string_view log);
// Shows the stacks of nodes that do not serve, and adds their stuck threads to the identity.
void identify_stall(const frames::Stacks& stacks, scenarios::RunResult& result);
// For the verdict of a symptom at a crash point: its functions if it is a hang or a fatal signal.
std::string detail_of_symptom(const scenarios::RunResult& symptom);
// Whether CrashSpec::known_identities has the violation of this property with this cause.
bool is_known_cause(const scenarios::Scenario& scenario, const std::string& property,
                    const std::string& cause);

}  // namespace plumbline::programs
