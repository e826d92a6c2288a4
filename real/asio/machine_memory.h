#pragma once

#include <cstdint>
#include <filesystem>

namespace plumbline::real {

// At most `bytes`, and no more than a control group allows. `root` is "/" except in tests.
std::uint64_t within_memory_limit(std::uint64_t bytes, const std::filesystem::path& root);
// A quarter of the memory that this process may use, in bytes.
std::uint64_t default_memory_budget();

}  // namespace plumbline::real
