#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "reports/json_fields.h"

namespace plumbline::reports {

// An assertion inside the programs, over all seeds of a campaign.
struct Property {
  enum class Status : std::uint8_t { kFailed, kNeverTrue, kNeverReached, kHeld };

  std::string id;
  std::string kind;  // "always", "unreachable"
  bool must_hit = false;
  std::string location = {};
  // Numbers of seeds. One that has failed does not count as `held`.
  std::uint64_t reached = 0;
  std::uint64_t held = 0;
  std::uint64_t failed = 0;

  Status status() const;
  // No seed has shown what it demands, which fails a campaign.
  bool is_lacking() const { return must_hit && held + failed == 0; }
  // "failed in 3 of 20 seeds"
  std::string describe(std::uint64_t seeds) const;
};

class Properties {
 public:
  // Takes a line of results.jsonl.
  void add(const Json& line);
  // The failed ones first, and those that held last.
  std::vector<Property> sorted() const;

  // Each is empty without properties. `seeds` are those of the campaign.
  std::string text(std::uint64_t seeds) const;
  std::string markdown_table(std::uint64_t seeds) const;
  std::string html(std::uint64_t seeds) const;
  Json json() const;

 private:
  std::string headline() const;

  std::map<std::pair<std::string, std::string>, Property> all_;  // by id and kind
};

}  // namespace plumbline::reports
