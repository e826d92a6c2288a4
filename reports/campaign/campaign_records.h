#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "reports/campaign/suite.h"

namespace plumbline::reports {

// A line of campaigns.jsonl: one shard of a campaign has begun, or has finished. It has what the
// reports need to know beside the results.
struct CampaignRecord {
  std::string id;  // The same for all shards of a campaign.
  std::uint64_t shard = 1;
  std::uint64_t shards = 1;
  bool finished = false;
  std::string build;
  std::string program;
  std::string commit;  // Of the working directory; empty when it is not known.
  std::string plant;
  // By name: the file, as the command line would name it. Empty for a program's own scenario.
  std::map<std::string, std::string> scenarios;
  std::vector<KnownProbe> probes;
  // Only in a campaign of all stores: for each scenario, the row of the summary that counts it.
  std::map<std::string, std::string> stores;
  std::map<std::string, std::string> scenario_hashes = {};  // By name; before anything is drawn.
  std::string date = {};                                    // On which it began, in UTC.
  // Scenarios whose content another checkout would not find by their name.
  std::set<std::string> local_scenarios = {};
  std::string time = {};  // At which its directory was begun. Records of 0.4.0 have only the date.
  std::map<std::string, std::string> programs =
      {};  // By name: each scenario with a program, as JSON.
  // Of `plumbline crash`, once it has ended: the points for which this shard has done its part.
  std::optional<Share> crash_points = {};
  std::uint64_t crash_points_begun = 0;
  Share crash_groups = {};            // those that have one of `crash_points`
  Demands demands = {};               // only those count that `scenarios` still has
  std::uint64_t disks_put_off = 0;    // and not checked, because a failure explains them
  bool fails_calls = false;           // at its crash points, in place of losses of power
  std::set<std::string> faults = {};  // the kinds that are possible in its scenarios
};

// One line, without its end.
std::string to_line(const CampaignRecord& record);
// Leaves out lines that are no records.
std::vector<CampaignRecord> parse_campaigns(std::string_view text);

// The earliest time of the records; empty if there are none.
std::string start_of(const std::vector<CampaignRecord>& records);

// The probes of all records.
std::vector<KnownProbe> probes_of(const std::vector<CampaignRecord>& records);

// One sentence for each shard that has no record, or has not finished. After 20, one sentence
// counts the others.
std::vector<std::string> incomplete_shards(const std::vector<CampaignRecord>& records);

// The command that replays a seed in any checkout, with the commit as a comment. Empty if the seed
// does not determine the run.
std::string replay_by_seed(const SeedLine& line, const std::vector<CampaignRecord>& records);

// Sets Cluster::portable_replay. A run that its seed does not determine is named by its folder in
// the CI artifact `artifact`; without an artifact it gets no such command.
void add_portable_replays(const std::vector<CampaignRecord>& records, const std::string& artifact,
                          SuiteSummary& summary);

// Sets SuiteSummary::folder, and lets the commands name it: the results may have been moved there.
void set_folder(const std::string& out, SuiteSummary& summary);

// Sets ProbeCounts::chances: the seeds of the scenarios of those campaigns that require the probe.
void add_probe_chances(const std::vector<CampaignRecord>& records, SuiteSummary& summary);

// Sets SuiteSummary::crash_points from the newest campaign, and adds a note with that share.
void add_crash_points(const std::vector<CampaignRecord>& records, SuiteSummary& summary);

// Sets what gaps_of() needs to know about the campaigns.
void add_demands(const std::vector<CampaignRecord>& records, SuiteSummary& summary);

// Sets SuiteSummary::known_scenarios and known_faults.
void add_known_names(const std::vector<CampaignRecord>& records, SuiteSummary& summary);

// Fills SuiteSummary::stores. A scenario whose store no record names keeps a row of its own.
void add_stores(const std::vector<CampaignRecord>& records, SuiteSummary& summary);

}  // namespace plumbline::reports
