#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "reports/json_fields.h"
#include "scenarios/campaign/seed_job.h"

namespace plumbline::scenarios {

// Whether a line of results has a failure that none of these identities accepts.
bool has_open_failure(const reports::Json& line, const std::vector<std::string>& accepted);

// Runs the seed, and returns its line. It neither saves nor repeats a failure.
std::string try_seed(const SeedJob& job);

// Finds out from the lines of its runs whether a command fails in every schedule. It does if one
// test or assertion fails in all of them, or if all crash, hang or exit with an error. The user
// knows that a command with an accepted failure fails, so its other failures count as usual.
//
// Invariant: once the lines have ruled such a failure out, no further line changes that. So the
// answer depends on the set of the lines, and not on their order.
class ConstantFailure {
 public:
  static constexpr std::uint64_t kSeedsMin = 20;

  explicit ConstantFailure(std::vector<std::string> accepted) : accepted_(std::move(accepted)) {}

  void add(const reports::Json& line);
  bool is_ruled_out() const { return common_ && common_->empty(); }
  // There is a line, and all lines have a failure in common.
  bool is_suspected() const { return common_ && !common_->empty(); }
  bool has_saved(std::uint64_t seed) const { return saved_.contains(seed); }

  // -- These two REQUIRE is_suspected().
  // How many seeds have to fail: at least kSeedsMin, and more for a short run.
  std::uint64_t seeds_to_try() const;
  // What the user reads. `out` is the folder of the campaign.
  std::string describe(std::uint64_t schedules, const std::string& out) const;

 private:
  std::vector<std::string> accepted_;
  std::optional<std::set<std::string>> common_;  // identities; "" stands for each bad end
  std::set<std::uint64_t> saved_;                // the seeds of the lines that have a directory
  reports::Json example_;                        // the line of the lowest of them
};

}  // namespace plumbline::scenarios
