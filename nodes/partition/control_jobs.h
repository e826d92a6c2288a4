#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "nodes/partition/service.h"

namespace plumbline::partition {

mkv::Job make_job(mkv::Job::Kind kind, std::uint64_t id, mkv::Pin pin = mkv::FREE);
Service::Answer no_member(std::uint32_t node);
Service::Answer needs_upgrade();

// Runs an operator's request as a job of the registry, and looks up what the job needs.
class ControlJobs {
 public:
  using Answer = Service::Answer;

  ControlJobs(Context& context, Directory& directory, Router& router)
      : context_(context), directory_(directory), router_(router) {}

  // Adds a replica on each of `nodes` to the job, begins it, and waits for its end. Unless it
  // `is_forced`, a job is refused that may leave the replicas that answer without a quorum.
  Answer run(Yield& yield, mkv::Job job, Instant deadline,
             const std::vector<std::uint32_t>& nodes = {}, bool is_forced = false);
  Answer describe(Yield& yield, placement::Range range) const;

  // True when this node's copy of the registry has all that was committed before the call.
  bool catch_up(Yield& yield, Instant deadline) const;
  // Fills in the partition's group and shape, or returns an error.
  std::optional<Answer> address(Yield& yield, mkv::Call& call, std::uint64_t id, Instant deadline,
                                std::uint32_t group = 0) const;
  bool has_leader(Yield& yield, const mkv::Shape& shape);
  // Members that cannot take a replica now.
  std::set<std::uint32_t> find_silent(Yield& yield);
  placement::Load load_without(std::set<std::uint32_t> silent) const;
  // The limit of one call within a request, which may itself last an hour.
  Instant soon(Instant deadline) const;

 private:
  std::optional<std::string> find_lost_quorum(Yield& yield, const mkv::Job& job);
  std::optional<mkv::Shape> find_leaderless(Yield& yield, const mkv::Job& job, Instant deadline);

  Context& context_;
  Directory& directory_;
  Router& router_;
};

}  // namespace plumbline::partition
