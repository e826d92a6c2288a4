#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "reports/campaign/tracking.h"
#include "scenarios/cli/commands.h"

// The further runs that a campaign makes for its failures, after its seeds.
namespace plumbline::cli {

struct FollowUp {
  const Program& program;
  std::string out;
  std::string plant;  // of the campaign
  unsigned jobs = 1;
  std::map<std::string, std::string> programs = {};  // see reports::CampaignRecord

  // For reports::track_failures(). It refuses if the results are of another build, because a pass
  // would then say nothing about the code that they have tested.
  checker::Result<reports::Retest> retest(const reports::SuiteSummary& summary,
                                          const reports::TrackedFailure& failure) const;

  // For the first seed of each group that is not known: counts its neighbours, shrinks it, and
  // finds its chain of causes. No step begins after `seconds`. All results are files beside the
  // run.
  void explain_groups(const reports::SuiteSummary& summary, std::uint64_t seconds) const;

  // Sets Cluster::explained_run and TrackedFailure::saved_run from these files.
  void add_results(reports::SuiteSummary& summary) const;
};

}  // namespace plumbline::cli
