#include "nodes/service/salvage/survey.h"

#include <algorithm>
#include <utility>

#include "nodes/replica/member_file.h"
#include "nodes/replica/replica.h"
#include "nodes/service/salvage/recover.h"
#include "nodes/world/aside.h"

namespace plumbline::salvage {
namespace {

// A start knows more than the records show: which of them are a torn tail, and what the claims say.
Status compare_with_start(Yield& yield, Disk& disk, Survey& survey) {
  const auto start =
      log::recover_all(yield, disk, replica::Replica::kLogDirectory, survey.log_options);
  if (!start && start.error().code != Errc::kCorrupt) return start.error();
  if (!start || start->found.segments == 0) {
    survey.knows_end = false;
    survey.damages.push_back(start ? "the log is missing" : without_advice(start.error()));
    return {};
  }
  std::erase_if(survey.groups, [&](const auto& one) { return !start->groups.contains(one.first); });
  for (const auto& [id, state] : start->groups) {
    GroupSurvey& group = survey.groups[id];
    group.log.hard_state = state.hard_state;
    group.end = state.end;
    group.end_term = state.end_term;
    group.log.entries.erase(group.log.entries.upper_bound(state.end), group.log.entries.end());
  }
  const std::vector<log::Damage>& damages = start->found.damages;
  for (const log::Record& record : start->records) {
    if (!replica::damages_of(record.group, damages).empty()) continue;
    survey.groups[record.group].log.take(record);
    survey.groups[record.group].log.uncertain = {};
  }
  for (const log::Damage& damage : damages) {
    survey.damages.push_back(damage.where);
    GroupSurvey& group = survey.groups[damage.group];
    if (group.log.term_at(group.end) != group.end_term) group.log.uncertain = group.end;
  }
  return {};
}

Status survey_log(Yield& yield, Disk& disk, Survey& survey) {
  auto remnants =
      replica::read_remnants(yield, disk, replica::Replica::kLogDirectory, survey.log_options);
  if (!remnants) return remnants.error();
  for (auto& [id, remnant] : *remnants) survey.groups[id].log = std::move(remnant);
  if (Status compared = compare_with_start(yield, disk, survey); !compared) return compared;
  for (auto& [id, group] : survey.groups) {
    if (group.log.is_foreign) {
      return Error{Errc::kInvalid,
                   "the log was written by another version of the program; use that version"};
    }
    const log::Record& state = group.log.hard_state;
    if (state.ended) survey.ended.push_back(state);
    if (state.doubt_until) {
      survey.damages.push_back("an earlier start has found that group " + std::to_string(id.value) +
                               " lacks entries up to " + std::to_string(state.doubt_until.value));
    }
    group.replica = state.replica;
    if (group.log.end() <= group.end) continue;
    group.end = group.log.end();
    group.end_term = group.log.term_at(group.end);
  }
  for (const log::Record& ended : survey.ended) survey.groups.erase(ended.group);
  survey.groups.try_emplace(kMainGroup);
  return {};
}

Status survey_snapshots(Yield& yield, World& world, GroupId id, Survey& survey) {
  log::SnapshotStore store = snapshots_of(world, survey, id);
  const auto list = store.list(yield);
  if (!list) return list.error().code == Errc::kNotFound ? Status() : list.error();
  survey.damages.insert(survey.damages.end(), list->bad.begin(), list->bad.end());
  GroupSurvey& group = survey.groups.at(id);
  for (const log::SnapshotHeader& header : list->readable) {
    const Status whole = store.verify(yield, header.id);
    if (!whole && whole.error().code != Errc::kCorrupt) return whole;
    if (!whole) survey.damages.push_back(without_advice(whole.error()));
    const auto meta = replica::meta_of(header);
    if (!whole || !meta) continue;
    group.snapshot = *meta;
    // A snapshot is committed, so a log with another entry in its place never will be.
    const auto entry = group.log.entries.find(meta->index);
    if (entry != group.log.entries.end() && entry->second.term != meta->term) {
      group.log.entries.clear();
      group.end = std::max(meta->index, group.log.end());
      group.end_term = meta->term;
    }
    break;
  }
  return {};
}

Status survey_member(Yield& yield, Disk& disk, Survey& survey) {
  const auto stored = replica::read_member_file(yield, disk);
  if (!stored) return stored.error();
  const witness::Past past = stored->value_or(witness::Past());
  survey.has_forgotten = past.stage != witness::Past::Stage::kMember;
  GroupSurvey& main = survey.groups.at(kMainGroup);
  main.replica = past.replica ? past.replica : survey.owner.replica;
  const raft::Configuration members = main.members();
  // As at a start: without the file, the group's record of a start names the replica.
  for (const raft::Seat& seat : members.seats) {
    const bool is_later = !past.replica && seat.start && seat.id > main.replica;
    if (seat.node == survey.owner.node && (is_later || !main.replica)) main.replica = seat.id;
  }
  if (!main.replica) main.replica = ReplicaId(survey.owner.node.value);
  if (!members.voters.empty()) main.log.restore_beginning(members);
  return {};
}

}  // namespace

LogIndex GroupSurvey::state() const {
  return std::max(applied.value_or(LogIndex()), snapshot.index);
}

LogIndex GroupSurvey::reach() const { return state().plus(log.entries_after(state()).size()); }

raft::Configuration GroupSurvey::members() const {
  const raft::SnapshotMeta latest = log.latest();
  return snapshot.configuration_index > latest.configuration_index ? snapshot.configuration
                                                                   : latest.configuration;
}

Status Survey::note_damage(const char* folder, const Status& read) {
  if (read || read.error().code != Errc::kCorrupt) return read;
  damaged_engine = folder;
  damages.push_back(without_advice(read.error()));
  return {};
}

log::SnapshotStore snapshots_of(World& world, const Survey& survey, GroupId group) {
  return {world.disk, world.trace, replica::Group::snapshot_directory(group),
          survey.log_options.identity};
}

std::string without_advice(const Error& error) { return error.detail; }

Result<Survey> take_survey(Yield& yield, World& world, const directory::Owner& owner,
                           const Engine& engine) {
  Survey survey;
  survey.owner = owner;
  survey.log_options = {.identity = {owner.cluster, owner.node},
                        .many_groups = engine.has_many_groups};
  if (const auto names = world.disk.list(yield, kAsideDirectory)) survey.aside = *names;
  Status done = finish_recovery(yield, world.disk);
  if (done) done = survey_log(yield, world.disk, survey);
  for (const auto& [id, group] : survey.groups) {
    if (done) done = survey_snapshots(yield, world, id, survey);
  }
  if (done) done = survey_member(yield, world.disk, survey);
  if (done && engine.survey != nullptr) done = engine.survey(yield, world, survey);
  if (!done) return done.error();
  for (const auto& [id, group] : survey.groups) {
    if (group.state() >= group.log.base.index) continue;
    survey.damages.push_back("no readable state of group " + std::to_string(id.value) +
                             " has the entries up to " +
                             std::to_string(group.log.base.index.value));
  }
  return survey;
}

}  // namespace plumbline::salvage
