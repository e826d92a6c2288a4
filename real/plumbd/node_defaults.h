#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>
#include <vector>

#include "nodes/service/directory/identity.h"
#include "real/plumbd/replica_flags.h"

// What a node does without flags. Only a node that begins a store alone, or joins one, has
// defaults: in a list of several nodes, a forgotten flag would begin a second store.
namespace plumbline::process {

void add_join_flag(CLI::App& command, std::vector<std::string>& servers);
// For CLI11: empty, or what is wrong.
std::string check_node_number(const std::string& text);

// Names all flags whose condition is true, in one line. Errors: kInvalid.
Status refuse_missing(const std::vector<std::pair<const char*, bool>>& flags);
// Nothing if no node has started there. The start reports a directory that cannot be read.
std::optional<directory::Owner> owner_of_directory(const std::string& path);
// The name of this machine replaces 0.0.0.0.
Address reachable_address(Address listens);
// For an empty node that gives its address to a cluster. `given` is the value of `flag`, and the
// node would announce `own`. A wildcard stands for the name of the machine only if `join_to` has
// that name, because several machines may have one name, or a name that only they resolve.
Status refuse_wildcard(const char* flag, const Address& given, const Address& own,
                       const std::vector<std::string>& join_to, const char* remedy);

// Fills in the flags that were left out, and returns what --join-to asks for. Errors: kInvalid.
Result<std::optional<Joining>> add_defaults(ReplicaFlags& flags);

}  // namespace plumbline::process
