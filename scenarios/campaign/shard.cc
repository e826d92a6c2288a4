#include "scenarios/campaign/shard.h"

#include <optional>
#include <vector>

#include "nodes/base/parse_number.h"

namespace plumbline::cli {
namespace {

using scenarios::Shard;
using Variable = std::function<const char*(const char*)>;

constexpr const char* kWholeShard = "PLUMBLINE_SHARD";
constexpr const char* kShardCount = "PLUMBLINE_SHARDS";
constexpr std::uint64_t kShardsMax = 1'000'000;

struct Scheduler {
  const char* index;
  const char* count;
  std::uint64_t first;             // the index of the first shard,
  const char* first_in = nullptr;  // unless this variable has it
  const char* step_in = nullptr;   // optional: the difference between two indices
  const char* last_in = nullptr;   // optional: the index of the last shard
};

constexpr Scheduler kSchedulers[] = {
    {"SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_COUNT", 0, "SLURM_ARRAY_TASK_MIN",
     "SLURM_ARRAY_TASK_STEP", "SLURM_ARRAY_TASK_MAX"},
    {"JOB_COMPLETION_INDEX", kShardCount, 0},
    {"CI_NODE_INDEX", "CI_NODE_TOTAL", 1},
    {"BUILDKITE_PARALLEL_JOB", "BUILDKITE_PARALLEL_JOB_COUNT", 0},
    {"PARALLEL_SEQ", kShardCount, 1},
};

Error refuse_shard(const std::string& why) { return {Errc::kInvalid, "--shard auto: " + why}; }

// An empty variable counts as not set.
std::string value_of(const Variable& variable, const char* name) {
  const char* const value = name == nullptr ? nullptr : variable(name);
  return value == nullptr ? "" : value;
}

Result<FoundShard> shard_of(const Scheduler& scheduler, const Variable& variable) {
  std::string given;
  std::optional<Error> error;
  const auto number = [&](const char* name,
                          std::optional<std::uint64_t> otherwise) -> std::uint64_t {
    const std::string text = value_of(variable, name);
    if (error || (text.empty() && otherwise)) return otherwise.value_or(0);
    const auto value = parse_number<std::uint32_t>(text);
    if (text.empty()) error = refuse_shard(given + ", but " + name + " is not set");
    given += (given.empty() ? "" : " ") + std::string(name) + "=" + text;
    if (!value && !error)
      error = refuse_shard(std::string(name) + "=" + text + " is not a whole number");
    return value.value_or(0);
  };
  const std::uint64_t index = number(scheduler.index, std::nullopt);
  const std::uint64_t count = number(scheduler.count, std::nullopt);
  const std::uint64_t first =
      scheduler.first_in == nullptr ? scheduler.first : number(scheduler.first_in, std::nullopt);
  const std::uint64_t step = number(scheduler.step_in, 1);
  const std::uint64_t last = first + (count - 1) * step;
  const bool has_gaps = number(scheduler.last_in, last) != last;
  if (error) return *error;
  if (count == 0 || count > kShardsMax || step == 0 || has_gaps) {
    return refuse_shard(given + ": write from 1 to 1000000 shards, numbered without gaps");
  }
  if (index < first || index > last || (index - first) % step != 0) {
    return refuse_shard(given + ": the index must be from " + std::to_string(first) + " to " +
                        std::to_string(last));
  }
  return FoundShard{{(index - first) / step + 1, count}, given};
}

}  // namespace

Result<Shard> parse_shard(const std::string& text, const std::string& origin) {
  const std::size_t slash = text.find('/');
  const auto index = parse_number<std::uint64_t>(text.substr(0, slash));
  const auto count =
      parse_number<std::uint64_t>(slash == std::string::npos ? "" : text.substr(slash + 1));
  if (index && count && *index >= 1 && *index <= *count) return Shard{*index, *count};
  return Error{Errc::kInvalid, origin + text + ": write I/N with I from 1 to N, such as 2/8"};
}

Result<FoundShard> find_shard(const Variable& variable) {
  std::vector<FoundShard> found;
  std::string names = kWholeShard;
  if (const std::string whole = value_of(variable, kWholeShard); !whole.empty()) {
    const Result<Shard> shard = parse_shard(whole, names + "=");
    if (!shard) return refuse_shard(shard.error().detail);
    found.push_back({*shard, names + "=" + whole});
  }
  for (const Scheduler& scheduler : kSchedulers) {
    names += std::string(", ") + scheduler.index;
    if (value_of(variable, scheduler.index).empty()) continue;
    const Result<FoundShard> shard = shard_of(scheduler, variable);
    if (!shard) return shard;
    found.push_back(*shard);
  }
  if (found.empty()) return refuse_shard("none of " + names + " is set; pass --shard I/N");
  const FoundShard& first = found.front();
  for (const FoundShard& other : found) {
    if (other.shard.index == first.shard.index && other.shard.count == first.shard.count) continue;
    return refuse_shard(first.variables + " contradicts " + other.variables + "; pass --shard I/N");
  }
  // An array that repeats only its failed tasks would give them other shards.
  const std::string count = value_of(variable, kShardCount);
  if (count.empty() || parse_number<std::uint64_t>(count) == first.shard.count) return first;
  return refuse_shard(first.variables + " contradicts " + kShardCount + "=" + count +
                      "; start all shards again, because finished ones end at once");
}

}  // namespace plumbline::cli
