#pragma once

#include <string>

namespace plumbline::cli {

// Of the working directory, or of the CI job; empty if there is none.
std::string current_commit();
// In UTC: "2026-12-31".
std::string current_date();
// "2026-12-31T02:17:00.000123Z", which sorts as text.
std::string current_time();

}  // namespace plumbline::cli
