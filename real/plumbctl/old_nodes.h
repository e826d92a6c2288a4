#pragma once

#include <optional>
#include <string>
#include <vector>

#include "real/plumbctl/session.h"

// plumbctl works with the nodes of its own release and of the one before, as an upgrade needs.
namespace plumbline::ctl {

// The end of a sentence about a node that is too old, with the step to take.
std::string describe_old_node();
// The same with its release, such as "0.5.0". Returns nothing unless that release is too old.
std::optional<std::string> check_release(const std::string& release);
// Throws Failure if the answer of a named server shows that it is too old. A status in frames has
// no release, so it shows that only for nodes that name no protocol.
void refuse_old_nodes(const std::vector<ServerStatus>& servers);

}  // namespace plumbline::ctl
