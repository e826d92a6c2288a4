#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "real/browse/store.h"

namespace plumbline::browse {

// The members of a request's body, as real/browse/README.md lists them.
struct Arguments {
  std::string space;
  Bytes key;
  Bytes prefix;
  Bytes separator;
  Bytes after;
  Bytes text;
  std::optional<Revision> revision;
  std::uint64_t skip = 0;
  std::int64_t wait_ms = 0;
  std::string rights;
  bool values = false;
  bool names_only = false;
  std::vector<Write> writes;
};

// `names` are the members that the request takes, with ", " between them. Others are refused:
// otherwise a mistyped condition would be no condition. Errors: kInvalid with the reason.
Result<Arguments> parse_arguments(BytesView body, std::string_view names);

}  // namespace plumbline::browse
