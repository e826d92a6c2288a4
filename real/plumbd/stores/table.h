#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "real/plumbd/store_kind.h"

namespace plumbline::process {

std::span<const StoreKind* const> store_kinds();
// A name without a row gets that of the map, whose node runs any state machine.
const StoreKind& kind_named(std::string_view name);

// Adds `plumbd replica` and the command of each row.
void add_store_commands(CommandLine& line);
// Examples, and what each does: for the man page, and for plumbd without arguments.
std::vector<std::pair<std::string, std::string>> first_commands();

}  // namespace plumbline::process
