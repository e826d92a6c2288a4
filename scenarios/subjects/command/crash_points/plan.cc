#include "scenarios/subjects/command/crash_points/plan.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/subjects/command/crash_points/call_text.h"
#include "scenarios/subjects/command/crash_points/cause.h"
#include "scenarios/subjects/command/crash_points/finding.h"

namespace plumbline::crash {
namespace {

using scenarios::CrashPoint;
using Failure = sim::CallFailure::Kind;

constexpr std::size_t kRecoveriesMax = 16;
constexpr std::size_t kRoundsOfRecovery = 2;
constexpr std::size_t kLookAhead = 256;

enum Depth : std::size_t { kAllOrNothing, kSingleLosses, kPartsOfFiles };

// The first case loses nothing, and the last one loses all.
Depth depth_of(const std::vector<sim::CrashCase>& all, std::size_t index) {
  const sim::CrashCase& lost = all[index];
  const bool has_one_file = lost.files.size() == 1;
  if (has_one_file && (lost.files[0].from != 0 || lost.files[0].to != UINT64_MAX))
    return kPartsOfFiles;
  const bool loses_all_bytes =
      lost.changes_from == UINT64_MAX && lost.files.size() == all.back().files.size();
  return index == 0 || index + 1 == all.size() || loses_all_bytes ? kAllOrNothing : kSingleLosses;
}

// Where in their files the losses lie, and whether the sizes are lost too.
std::uint64_t shape_of(const sim::CrashCase& lost) {
  if (lost.files.empty()) return 0;
  const sim::CrashCase::Bytes& bytes = lost.files.front();
  const bool is_torn = bytes.from % sim::kPageBytes != 0 ||
                       (bytes.to != UINT64_MAX && bytes.to % sim::kPageBytes != 0);
  std::uint64_t shape = 1;
  for (const bool fact :
       {bytes.from == 0, bytes.to == UINT64_MAX, bytes.size_max == UINT64_MAX, is_torn})
    shape = 2 * shape + (fact ? 1 : 0);
  return shape;
}

// The last, the first, and then ever finer in between. In a large group, the last one follows those
// whose disks the log has kept.
std::vector<std::size_t> spread(const std::vector<std::size_t>& all) {
  std::vector<std::size_t> order;
  if (all.size() > 1) order.push_back(all.front());
  for (std::size_t step = std::bit_ceil(all.size()) / 2; step > 0; step /= 2) {
    for (std::size_t i = step; i + 1 < all.size(); i += 2 * step) order.push_back(all[i]);
  }
  constexpr std::ptrdiff_t kLate = kDisksOfGroupMax / 2;
  order.insert(order.begin() + (all.size() > kDisksOfGroupMax ? kLate : 0), all.back());
  return order;
}

}  // namespace

Plan::Plan(std::shared_ptr<CallLog> work, std::string folder, bool fails_calls, Recover recover)
    : folder_(std::move(folder)), fails_calls_(fails_calls), recover_(std::move(recover)) {
  add_source({std::move(work), {}});
  points_ = turns_.size();
}

void Plan::add_source(Source source) {
  const CallLog& log = *source.log;
  const bool is_recovery = !source.before.empty();
  for (const auto& [group, all] : log.groups()) {
    std::vector<std::size_t> points = all;
    std::erase_if(points, [&](std::size_t point) {
      return fails_calls_ && (point == log.calls().size() || log.calls()[point].number < 0);
    });
    if (points.empty()) continue;
    std::size_t round = is_recovery ? 1 : 0;
    for (const std::size_t point : spread(points)) {
      if (is_recovery && round > kRoundsOfRecovery) break;
      turns_.insert({round++, points.size(), sources_.size(), point});
    }
    if (!is_recovery) ++groups_;
  }
  source.names = std::make_shared<CallNames>(log, folder_);
  sources_.push_back(std::move(source));
}

void Plan::add_failures(std::size_t call) {
  const sim::FileCall& one = sources_.front().log->calls()[call];
  std::vector<Failure> failures = {Failure::kWriteError};
  if (one.allocates) failures.push_back(Failure::kNoSpace);
  if (one.kind == sim::FileCall::Kind::kSync) {
    failures = {Failure::kSyncLosesAll};
    if (one.size > sim::kPageBytes)
      failures.insert(failures.end(), {Failure::kSyncLosesFirstPage, Failure::kSyncLosesLastPage});
  }
  for (const Failure failure : failures) {
    const scenarios::CrashSpec spec{.fails_calls = true,
                                    .failing_call = static_cast<std::int64_t>(call),
                                    .failure = static_cast<std::int64_t>(failure),
                                    .failing = sources_.front().names->name_of_call(call)};
    const std::string cause = name_of_failed_call(one, folder_);
    cases_.push_back({spec, points_done_, groups_done_.size(),
                      combine(hash_bytes(cause), *spec.failure),
                      sources_.front().log->points()[call].group, cause});
  }
}

void Plan::add_disk(const Turn& turn, CrashPoint point, const sim::DiskState& disk,
                    const CrashedDisk& crashed) {
  const Source& source = sources_[turn.source];
  const bool is_recovery = turn.source != 0;
  if (turn.point > 0) point.after = source.names->name_of_call(turn.point - 1);
  // A disk that some point has without any loss stands for that one, which gets no case.
  const auto twin = source.log->find_twin(sim::hash_files(crashed.disk), turn.point);
  std::set<std::string> causes;
  if (!twin) {
    for (const Suspect& one : list_suspects(*source.log, turn.point, disk, crashed))
      causes.insert(name_of_cause(*source.log, one.cause, is_recovery, folder_));
  }
  std::uint64_t kind = twin ? 0 : shape_of(crashed.lost);
  for (const std::string& cause : causes) kind = hash_bytes(cause, kind);
  cases_.push_back({{.points = source.before},
                    points_done_,
                    groups_done_.size(),
                    kind,
                    combine(source.log->points()[twin.value_or(turn.point)].group, turn.source),
                    causes.size() == 1 ? *causes.begin() : "",
                    turn.source});
  cases_.back().spec.points.push_back(std::move(point));
}

// The log may have dropped the disk of a case that was put off. Otherwise each of those seeds would
// run the work again.
void Plan::fetch_disk(std::size_t index) {
  const Case& one = cases_[index];
  CallLog& log = *sources_[one.source].log;
  if (fails_calls_ || log.has_disk(one.spec.points.back().calls)) return;
  std::vector<std::size_t> next;
  for (; index < cases_.size() && next.size() < kLookAhead; ++index) {
    const std::size_t point = cases_[index].spec.points.back().calls;
    if (cases_[index].source == one.source && !std::ranges::contains(next, point))
      next.push_back(point);
  }
  log.disk_at(next.front(), next);
}

bool Plan::add_disks(const Turn& turn) {
  const Source source = sources_[turn.source];
  std::vector<std::size_t> next;
  for (auto later = turns_.begin();
       !source.log->has_disk(turn.point) && later != turns_.end() && next.size() < kLookAhead;
       ++later) {
    if (later->source == turn.source) next.push_back(later->point);
  }
  const auto disk = source.log->disk_at(turn.point, next);
  if (!disk) return false;
  const std::size_t first = cases_.size();
  const std::vector<sim::CrashCase> all = sim::list_crash_cases(*disk);
  bool is_complete = true;
  for (std::size_t i = 0; i < all.size(); ++i) {
    is_complete = is_complete && depth_of(all, i) <= turn.depth;
    if (depth_of(all, i) != turn.depth) continue;
    const CrashedDisk crashed = crash_copy(*disk, all[i]);
    if (!seen_.emplace(sim::hash_files(crashed.disk), source.log->points()[turn.point].acks).second)
      continue;
    add_disk(turn,
             {static_cast<std::int64_t>(turn.point), static_cast<std::int64_t>(i), std::ssize(all)},
             *disk, crashed);
  }
  const bool is_first_of_group = turn.source == 0 && turn.round == turn.depth;
  if (is_first_of_group && turn.depth != kSingleLosses && cases_.size() > first)
    try_recovery(cases_[first].spec.points.front());
  if (!is_complete)
    turns_.insert({turn.round + 1, turn.group_size, turn.source, turn.point, turn.depth + 1});
  return is_complete;
}

void Plan::try_recovery(const CrashPoint& point) {
  if (!recover_ || sources_.size() > kRecoveriesMax) return;
  std::shared_ptr<CallLog> log = recover_(point);
  if (!log || log->calls().empty()) return;
  std::set<std::string> kinds;
  for (const sim::FileCall& call : log->calls()) kinds.insert(pattern_of(call, folder_));
  if (recoveries_.emplace(std::move(kinds), log->points().front().acks > 0).second)
    add_source({std::move(log), {point}});
}

scenarios::CrashSeed Plan::draw(std::uint64_t seed) {
  while (cases_.size() < seed && !turns_.empty()) {
    const Turn turn = turns_.extract(turns_.begin()).value();
    if (fails_calls_) add_failures(turn.point);
    // The points of a run that does not repeat stay unchecked, and the report shows that.
    if ((fails_calls_ || add_disks(turn)) && turn.source == 0) {
      ++points_done_;
      groups_done_.insert(sources_.front().log->points()[turn.point].group);
    }
  }
  if (seed == 0 || seed > cases_.size())
    return {std::nullopt, points_, points_done_, groups_, groups_done_.size()};
  const Case& one = cases_[seed - 1];
  fetch_disk(seed - 1);
  return {one.spec,          points_,  one.points_before, groups_,
          one.groups_before, one.kind, one.group,         one.cause};
}

}  // namespace plumbline::crash
