#pragma once

#include <string>
#include <string_view>

namespace plumbline::test_results {

// Returns "sum_test.cc:12" for the first "dir/sum_test.cc:12" or "sum_test.cc line 12" in `text`
// whose file is named in `hint`, with or without its extension. Otherwise it returns the first
// place in `hint`, or else in `text`, or nothing.
std::string place_in(std::string_view text, std::string_view hint = {});

}  // namespace plumbline::test_results
