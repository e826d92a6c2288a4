#pragma once

#include <string>
#include <vector>

#include "checker/check.h"

// A run sets CheckOptions::mvcc and caches, but a command line has only words. Params has a word
// for each of those facts, and these two functions translate in both directions.
namespace plumbline::checker {

// The options, with what their parameters say about the run in `mvcc` and `caches`.
CheckOptions with_facts_of_run(CheckOptions options);

// The words after `plumbline check FILE` that give these options, as far as they matter to this
// history. The user's own model and checks have no words. REQUIRES: the history has no fault.
std::vector<std::string> words_of_options(const History& history, const CheckOptions& options);

}  // namespace plumbline::checker
