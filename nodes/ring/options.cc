#include "nodes/ring/options.h"

#include "nodes/base/hash.h"

namespace plumbline::ring {

std::optional<std::string> problem_of(const Options& options) {
  if (!options.hash || !options.merger) return "the ring needs a hash function and a merger";
  if (options.timeout <= Duration()) return "the revert timeout must be longer than 0";
  if (options.tombstone_ttl <= Duration()) return "the TTL of tombstones must be longer than 0";
  if (auto problem = problem_of(hash_ring::first_record(0, settings_of(options), {options.self}))) {
    return problem;
  }
  return problem_of(founding_record(options));
}

hash_ring::Settings settings_of(const Options& options) {
  std::uint64_t hash = 0;
  for (const char* text : {"a", "node-17", "a longer text, which a hash may treat differently"}) {
    const hash_ring::Position position = options.hash(text);
    hash = combine(hash, static_cast<std::uint64_t>(position.first));
    hash = combine(hash, static_cast<std::uint64_t>(position.second));
  }
  return {options.copies, options.quorums, options.points, hash, options.merger->name()};
}

hash_ring::Record founding_record(const Options& options) {
  hash_ring::Record record = hash_ring::first_record(
      0, settings_of(options),
      options.founders.empty() ? std::vector{options.self} : options.founders);
  record.ring = fixed_ring_of(record);
  return record;
}

}  // namespace plumbline::ring
