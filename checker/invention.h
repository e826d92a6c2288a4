#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "checker/history/requests.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// The first answer with a value that the writes to its key cannot produce in any order: a value or
// element without a writer, a string that is not made of written pieces, or a count that no
// additions give. This needs no search. The report lacks its property.
std::optional<Report> find_invention(std::span<const Request> requests, std::string_view model,
                                     const Value& initial);

}  // namespace plumbline::checker
