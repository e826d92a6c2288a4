#pragma once

#include <cstdint>
#include <optional>
#include <string>

// While the process of a user's node leads, a file beside its data directory holds its term.
namespace plumbline::harness {

// Without a term, the file is removed. Returns whether that succeeded.
bool write_leader_term(const std::string& data, std::optional<std::uint64_t> term);
std::optional<std::uint64_t> read_leader_term(const std::string& data);

}  // namespace plumbline::harness
