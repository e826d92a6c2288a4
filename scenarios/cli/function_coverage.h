#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "nodes/base/result.h"

// The file functions.jsonl of an output directory, from which reports::NeverRan makes its list.
namespace plumbline::cli {

inline constexpr const char* kFunctionsFile = "functions.jsonl";

// Of the complete lines of results.jsonl.
std::size_t bytes_of_results(const std::filesystem::path& out);

// Adds a line with what the supervisors of this command have seen, if they have seen a program. It
// stands for the seeds after `earlier_bytes` of results.jsonl. Errors: kIo.
Status save_functions(const std::filesystem::path& out, std::size_t earlier_bytes);

// Adds the lines of these folders. Errors: kIo.
Status merge_functions(const std::vector<std::string>& folders, const std::filesystem::path& out);

}  // namespace plumbline::cli
