#include "reports/campaign/campaign_records.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "reports/campaign/merge.h"
#include "reports/json_fields.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kShardsNamed = 20;

std::vector<NamedFault> named_faults_in(const Json& list) {
  std::vector<NamedFault> faults;
  for (const Json& kinds : list) {
    NamedFault fault = texts_in(kinds);
    if (!fault.empty()) faults.push_back(std::move(fault));
  }
  return faults;
}

CampaignRecord campaign_in(const Json& json) {
  CampaignRecord record{.id = text_in(json, "id"),
                        .shard = count_in(json, "shard"),
                        .shards = count_in(json, "shards"),
                        .finished = member(json, "finished") == true,
                        .build = text_in(json, "build"),
                        .program = text_in(json, "program"),
                        .commit = text_in(json, "commit"),
                        .plant = text_in(json, "plant"),
                        .date = text_in(json, "date"),
                        .time = text_in(json, json.contains("time") ? "time" : "date")};
  for (const auto& [name, file] : member(json, "scenarios").items()) {
    if (file.is_string()) record.scenarios[name] = file.get<std::string>();
  }
  for (const auto& [name, required] : member(json, "probes").items()) {
    record.probes.push_back({name, required == true});
  }
  for (const auto& [name, store] : member(json, "stores").items()) {
    if (store.is_string()) record.stores[name] = store.get<std::string>();
  }
  for (const auto& [name, hash] : member(json, "scenario_hashes").items()) {
    if (hash.is_string()) record.scenario_hashes[name] = hash.get<std::string>();
  }
  for (const auto& [name, scenario] : member(json, "programs").items())
    record.programs[name] = dumped(scenario);
  for (const std::string& name : texts_in(member(json, "local_scenarios")))
    record.local_scenarios.insert(name);
  if (const Json& points = member(json, "crash_points"); points.is_object())
    record.crash_points = {count_in(points, "checked"), count_in(points, "all")};
  record.crash_points_begun = count_in(member(json, "crash_points"), "begun");
  record.disks_put_off = count_in(member(json, "crash_points"), "disks_put_off");
  record.crash_groups = {count_in(member(json, "crash_points"), "groups_checked"),
                         count_in(member(json, "crash_points"), "groups")};
  for (const auto& [name, faults] : member(json, "demands").items())
    record.demands[name] = named_faults_in(faults);
  record.fails_calls = member(member(json, "crash_points"), "fails_calls") == true;
  for (const std::string& kind : texts_in(member(json, "faults"))) record.faults.insert(kind);
  return record;
}

// The one record whose scenario and build made the seed; null if there is none, or if records
// disagree about it.
const CampaignRecord* origin_of(const SeedLine& line, const std::vector<CampaignRecord>& records) {
  const CampaignRecord* found = nullptr;
  for (const CampaignRecord& record : records) {
    if (record.build != line.build || !record.scenarios.contains(line.scenario)) continue;
    if (record.local_scenarios.contains(line.scenario)) return nullptr;
    if (found != nullptr &&
        (found->commit != record.commit || found->plant != record.plant ||
         found->scenarios.at(line.scenario) != record.scenarios.at(line.scenario))) {
      return nullptr;
    }
    found = &record;
  }
  return found;
}

std::string portable_replay(const SeedLine& line, const std::vector<CampaignRecord>& records,
                            const std::string& artifact, const std::string& out) {
  const CampaignRecord* origin = origin_of(line, records);
  const bool by_seed = origin != nullptr && line.future.empty() && origin->plant.empty();
  if (!by_seed) {
    const auto same_build =
        std::find_if(records.begin(), records.end(),
                     [&](const CampaignRecord& record) { return record.build == line.build; });
    if (artifact.empty() || line.run.empty() || same_build == records.end()) return {};
    origin = &*same_build;
  }
  std::string command = shell_word(origin->program) + " replay ";
  std::vector<std::string> remarks;
  if (!origin->commit.empty()) remarks.push_back("at commit " + origin->commit);
  if (by_seed) {
    const std::string& file = origin->scenarios.at(line.scenario);
    command +=
        "--seed " + seed_text(line.seed) + (file.empty() ? "" : " --scenario " + shell_word(file));
  } else {
    command += shell_word(out + (out.empty() || out.ends_with('/') ? "" : "/") + line.run);
    remarks.push_back("in the artifact " + artifact);
    if (!out.empty()) remarks.push_back("unpacked as " + out);
  }
  return remarks.empty() ? command : fmt::format("{}   # {}", command, fmt::join(remarks, ", "));
}

}  // namespace

std::string to_line(const CampaignRecord& record) {
  Json probes = Json::object();
  for (const KnownProbe& probe : record.probes) probes[probe.name] = probe.required;
  Json programs = Json::object();
  for (const auto& [name, scenario] : record.programs) programs[name] = parsed(scenario);
  Json json = {{"v", 1},
               {"type", "campaign"},
               {"id", record.id},
               {"shard", record.shard},
               {"shards", record.shards},
               {"finished", record.finished},
               {"build", record.build},
               {"program", record.program},
               {"commit", record.commit},
               {"date", record.date},
               {"time", record.time},
               {"plant", record.plant},
               {"scenarios", record.scenarios},
               {"scenario_hashes", record.scenario_hashes},
               {"local_scenarios", record.local_scenarios},
               {"stores", record.stores},
               {"programs", programs},
               {"faults", record.faults},
               {"probes", probes}};
  if (record.crash_points)
    json["crash_points"] = {
        {"checked", record.crash_points->part}, {"begun", record.crash_points_begun},
        {"all", record.crash_points->whole},    {"groups_checked", record.crash_groups.part},
        {"groups", record.crash_groups.whole},  {"disks_put_off", record.disks_put_off},
        {"fails_calls", record.fails_calls}};
  if (!record.demands.empty()) json["demands"] = record.demands;
  return dumped(json);
}

std::vector<CampaignRecord> parse_campaigns(std::string_view text) {
  std::vector<CampaignRecord> records;
  for (const std::string_view line : lines_of(text)) {
    const Json json = parsed(std::string(line));
    if (text_in(json, "type") != "campaign") continue;
    CampaignRecord record = campaign_in(json);
    if (record.shard >= 1 && record.shard <= record.shards) records.push_back(std::move(record));
  }
  return records;
}

std::string start_of(const std::vector<CampaignRecord>& records) {
  return records.empty() ? "" : std::ranges::min_element(records, {}, &CampaignRecord::time)->time;
}

std::vector<KnownProbe> probes_of(const std::vector<CampaignRecord>& records) {
  std::vector<KnownProbe> probes;
  for (const CampaignRecord& record : records)
    probes.insert(probes.end(), record.probes.begin(), record.probes.end());
  return probes;
}

std::vector<std::string> incomplete_shards(const std::vector<CampaignRecord>& records) {
  // By campaign and number of shards: whether each shard has finished.
  std::map<std::pair<std::string, std::uint64_t>, std::map<std::uint64_t, bool>> campaigns;
  for (const CampaignRecord& record : records) {
    campaigns[{record.id, record.shards}][record.shard] |= record.finished;
  }
  std::vector<std::string> sentences;
  std::uint64_t all = 0;
  for (auto& [campaign, shards] : campaigns) {
    const auto& [id, count] = campaign;
    all +=
        count - static_cast<std::uint64_t>(std::count_if(
                    shards.begin(), shards.end(), [](const auto& shard) { return shard.second; }));
    for (std::uint64_t shard = 1; shard <= count && sentences.size() < kShardsNamed; ++shard) {
      const auto found = shards.find(shard);
      if (found != shards.end() && found->second) continue;
      sentences.push_back(fmt::format("shard {}/{} of {} {}", shard, count, id,
                                      found == shards.end()
                                          ? "is missing; add its folder"
                                          : "has not finished; repeat its command"));
    }
  }
  if (all > sentences.size()) {
    sentences.push_back(fmt::format("{} more are missing or have not finished",
                                    with_commas(all - sentences.size())));
  }
  return sentences;
}

std::string replay_by_seed(const SeedLine& line, const std::vector<CampaignRecord>& records) {
  return portable_replay(line, records, "", "");
}

void add_portable_replays(const std::vector<CampaignRecord>& records, const std::string& artifact,
                          SuiteSummary& summary) {
  // A seed that has left no folder, as one that passed, replays only by its number.
  const auto correct = [&](SeedLine& line) {
    if (line.run.empty()) line.replay = replay_by_seed(line, records);
  };
  for (SeedLine& line : summary.seeds) correct(line);
  for (Cluster& cluster : summary.clusters) {
    for (SeedLine& line : cluster.examples) correct(line);
    cluster.portable_replay = portable_replay(cluster.first(), records, artifact, summary.folder);
    cluster.replay_by_seed = replay_by_seed(cluster.first(), records);
  }
}

void set_folder(const std::string& out, SuiteSummary& summary) {
  summary.folder = out;
  for (SeedLine& line : summary.seeds) line.replay = replay_in(out, line.replay);
  for (Cluster& cluster : summary.clusters) {
    for (SeedLine& line : cluster.examples) line.replay = replay_in(out, line.replay);
  }
}

void add_probe_chances(const std::vector<CampaignRecord>& records, SuiteSummary& summary) {
  std::map<std::string, std::set<std::string>> scenarios_by_probe;
  for (const CampaignRecord& record : records) {
    for (const KnownProbe& probe : record.probes) {
      if (!probe.required || !summary.probes.contains(probe.name)) continue;
      for (const auto& [name, file] : record.scenarios) scenarios_by_probe[probe.name].insert(name);
    }
  }
  for (const auto& [probe, scenarios] : scenarios_by_probe) {
    std::uint64_t seeds = 0;
    for (const auto& [name, counts] : summary.scenarios) {
      if (scenarios.contains(name)) seeds += total_of(counts);
    }
    summary.probes[probe].chances = seeds;
  }
}

void add_crash_points(const std::vector<CampaignRecord>& records, SuiteSummary& summary) {
  const auto newest = std::find_if(records.rbegin(), records.rend(),
                                   [](const auto& one) { return one.crash_points.has_value(); });
  if (newest == records.rend()) return;
  std::map<std::uint64_t, std::uint64_t> checked;  // by shard
  std::map<std::uint64_t, std::uint64_t> put_off;  // by shard
  for (const CampaignRecord& one : records) {
    if (!one.crash_points || one.id != newest->id || one.build != newest->build ||
        one.shards != newest->shards || one.crash_points->part < checked[one.shard])
      continue;
    checked[one.shard] = one.crash_points->part;
    put_off[one.shard] = one.disks_put_off;
  }
  std::uint64_t unchecked = 0;
  for (const auto& [shard, disks] : put_off) unchecked += disks;
  Share share = *newest->crash_points;
  share.part =
      std::ranges::min_element(checked, {}, [](const auto& one) { return one.second; })->second;
  summary.crash_points = share;
  summary.fails_calls = newest->fails_calls;
  std::string note = fmt::format(
      "checked {} of {} ({}), on {}", with_commas(share.part), counted(share.whole, "crash point"),
      percent_text(share.part, share.whole), counted(summary.total(), "disk"));
  if (checked.size() < newest->shards)
    note += fmt::format(", but only the part of {} of {} shards", checked.size(), newest->shards);
  if (newest->crash_points_begun > share.part)
    note += fmt::format("; begun: {}", with_commas(newest->crash_points_begun));
  if (share.part < share.whole) note += "; rare calls came first; repeat the command to go on";
  if (unchecked > 0) {
    summary.notes.insert(summary.notes.begin(),
                         fmt::format("put off and not checked: {} with the same kind of loss as "
                                     "one that has failed; --time-budget 0 checks them too",
                                     counted(unchecked, "disk")));
  }
  summary.notes.insert(summary.notes.begin(), note);
  if (share.part == share.whole && checked.size() == newest->shards)
    summary.plain_notes.insert(note);
}

void add_demands(const std::vector<CampaignRecord>& records, SuiteSummary& summary) {
  // By scenario and number of shards: how far each shard has come.
  std::map<std::pair<std::string, std::uint64_t>, std::map<std::uint64_t, Share>> groups;
  for (const CampaignRecord& record : records) {
    for (const auto& [name, file] : record.scenarios) {
      if (const auto own = record.demands.find(name); own != record.demands.end()) {
        std::vector<NamedFault>& faults = summary.demands[name];
        faults.insert(faults.end(), own->second.begin(), own->second.end());
      }
      if (!record.crash_points) continue;
      Share& furthest = groups[{name, record.shards}][record.shard];
      if (record.crash_groups.part >= furthest.part) furthest = record.crash_groups;
    }
  }
  for (const auto& [campaign, by_shard] : groups) {
    const Share slowest = std::ranges::min_element(by_shard, {}, [](const auto& one) {
                            return one.second.part;
                          })->second;
    Share& known = summary.crash_groups[campaign.first];
    if (slowest.part >= known.part) known = slowest;
  }
  std::vector<CampaignRecord> in_shards = records;
  std::erase_if(in_shards, [](const CampaignRecord& record) { return record.shards == 1; });
  summary.lacks_shards = !incomplete_shards(in_shards).empty();
}

void add_known_names(const std::vector<CampaignRecord>& records, SuiteSummary& summary) {
  for (const CampaignRecord& record : records) {
    for (const auto& [name, file] : record.scenarios) summary.known_scenarios.insert(name);
    summary.known_faults.insert(record.faults.begin(), record.faults.end());
  }
}

void add_stores(const std::vector<CampaignRecord>& records, SuiteSummary& summary) {
  std::map<std::string, std::string> stores;
  for (const CampaignRecord& record : records) {
    stores.insert(record.stores.begin(), record.stores.end());
  }
  if (stores.empty()) return;
  for (const auto& [scenario, counts] : summary.scenarios) {
    const auto store = stores.find(scenario);
    VerdictCounts& sum = summary.stores[store == stores.end() ? scenario : store->second];
    for (const SeedVerdict verdict : kAllSeedVerdicts) {
      count_of(sum, verdict) += count_of(counts, verdict);
    }
  }
}

}  // namespace plumbline::reports
