#include "nodes/partition/planner/board.h"

#include <utility>

#include "nodes/partition/placement/members.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::planner {
namespace {

// This many empty groups weigh as much as a full one.
constexpr std::uint64_t kEmptyGroupsOfFull = 256;
// Operators may choose any numbers. Greater ones are found by their nodes, which is slower.
constexpr std::uint32_t kTabledMemberMax = 1 << 16;

const GroupReport kNoReport;

}  // namespace

Plan make_plan(const placement::Registry& registry, const Survey& survey) {
  Board board(registry, survey);
  plan_repairs(board);
  const bool repairs_wait = board.plan.is_held_back;
  plan_splits(board);
  // These moves would use up the limits for which a repair waits.
  if (!repairs_wait) {
    plan_merges(board);
    balance_bytes(board);
  }
  balance_leaders(board);
  return std::move(board.plan);
}

Board::Board(const placement::Registry& registry, const Survey& facts)
    : survey(facts), registry_(registry) {
  add_hosts();
  // The numbers alone fit into the processor's cache.
  std::vector<std::uint32_t> numbers;
  for (const GroupReport& one : survey.groups) numbers.push_back(one.group);
  pieces.reserve(registry.placements().size());
  for (const auto& [start, one] : registry.placements()) {
    const auto report = survey.groups.begin() +
                        (std::ranges::lower_bound(numbers, one.shape().group()) - numbers.begin());
    const bool fits = report != survey.groups.end() && report->group == one.shape().group() &&
                      report->version == one.shape().version();
    add_piece(one, fits ? *report : kNoReport);
  }
  for (const Piece& piece : pieces) bytes += bytes_to_copy(piece);
  describe_hosts();
  for (const mkv::Job& job : registry.state().jobs()) add_open_job(job);
  for (auto& [node, host] : hosts) {
    if (host.health != Health::kUp || host.is_draining ||
        host.free_bytes < survey.limits.reserve_bytes())
      continue;
    takers.push_back(&host);
    mean_load += host.load;
  }
  if (!takers.empty()) mean_load /= takers.size();
  sort_takers();
}

void Board::add_hosts() {
  std::map<std::string, std::size_t> zones;
  for (const NodeReport& report : survey.nodes) {
    Host& host = hosts[report.node] = {report};
    host.index = hosts.size() - 1;
    host.zone_number = report.zone.empty()
                           ? hosts.size()
                           : zones.try_emplace(report.zone, hosts.size()).first->second;
    host.is_draining = registry_.is_draining(report.member);
    if (report.member > kTabledMemberMax) continue;
    by_member_.resize(std::max<std::size_t>(by_member_.size(), report.member + 1));
    by_member_[report.member] = &host;
  }
}

// A node that has left the store counts as dead.
Host& Board::host_of(const mkv::Replica& replica) {
  if (replica.member() < by_member_.size() && by_member_[replica.member()] != nullptr)
    return *by_member_[replica.member()];
  const Host gone{{.node = replica.node(), .health = Health::kDead}};
  return hosts.try_emplace(replica.node(), gone).first->second;
}

void Board::add_piece(const mkv::Placement& placement, const GroupReport& report) {
  const std::uint64_t bytes = report.bytes.value_or(0);
  Piece& piece = pieces.emplace_back(
      Piece{.placement = &placement,
            .report = &report,
            .weight = bytes + survey.limits.partition_bytes_max / kEmptyGroupsOfFull + 1,
            .pin = placement.pin(),
            .has_log = !placement::is_unlogged(placement.shape()),
            .is_vacant = placement.shape().id() == 0});
  for (const mkv::Replica& replica : placement.replicas()) {
    Host& host = *(piece.seats.at(piece.count++) = &host_of(replica));
    host.load += piece.weight;
    host.bytes += bytes;
    ++host.replicas;
    if (host.member != replica.member()) {
      piece.is_healing = true;
    } else if (host.health == Health::kUp) {
      ++piece.live;
      if (host.node == report.leader) piece.leader = &host;
    }
  }
  if (!piece.has_majority()) {
    piece.leader = nullptr;
    return;
  }
  if (piece.leader != nullptr) ++piece.leader->leaders;
  unknown_sizes += report.bytes ? 0 : 1;
  plan.unmeasured += report.is_fresh && piece.leader != nullptr ? 0 : 1;
}

void Board::describe_hosts() {
  for (const auto& [node, host] : hosts) {
    const bool is_full = host.free_bytes < survey.limits.reserve_bytes();
    mkv::PlanResponse::Load& load = plan.loads.emplace_back();
    load.set_node(node);
    load.set_zone(host.zone);
    load.set_state(host.health == Health::kDead     ? "dead"
                   : host.health == Health::kSilent ? "silent"
                   : is_full                        ? "full"
                                                    : "up");
    load.set_is_draining(host.is_draining);
    load.set_bytes(host.bytes);
    load.set_replicas(host.replicas);
    load.set_leaders(host.leaders);
  }
}

void Board::add_open_job(const mkv::Job& job) {
  ++jobs_;
  const auto start_of = [](const Piece& one) { return BytesView(one.shape().start()); };
  const mkv::Step& step = job.step();
  for (auto piece = std::ranges::lower_bound(pieces, BytesView(job.start()), {}, start_of);
       piece != pieces.end() && placement::range_of(job).contains(start_of(*piece)); ++piece) {
    piece->is_taken = true;
    if (step.has_add() && step.shape().group() == piece->shape().group())
      shift(*piece, step.has_remove() ? &host_of(step.remove()) : nullptr, host_of(step.add()));
  }
}

std::uint64_t Board::bytes_to_copy(const Piece& piece) const {
  return piece.report->bytes.value_or(survey.limits.partition_bytes_max) +
         piece.report->binlog_bytes;
}

bool Board::has_room(const Host& host, const Piece& piece) const {
  return host.free_bytes >= survey.limits.reserve_bytes() + bytes_to_copy(piece);
}

bool Board::may_add_job() {
  plan.is_held_back |= jobs_ >= kOpenJobsMax;
  return jobs_ < kOpenJobsMax;
}

bool Board::may_copy(const Host& host) {
  plan.is_held_back |= host.is_busy();
  return !host.is_busy();
}

void Board::shift(const Piece& piece, Host* from, Host& to) {
  if (from != nullptr) from->load -= piece.weight;
  to.load += piece.weight;
  to.free_bytes -= std::min(to.free_bytes, bytes_to_copy(piece));
  to.room -= std::min(to.room, bytes_to_copy(piece));
  ++to.copies;
  if (piece.leader != nullptr) ++piece.leader->copies;
}

void Board::sort_takers() {
  std::ranges::sort(takers, {}, [](const Host* one) { return std::pair(one->load, one->node); });
}

void Board::move(Reason reason, Piece& piece, Host* from, Host& to) {
  mkv::Job& job = add_job(reason, piece, mkv::Job::MOVE);
  Step& step = plan.steps.back();
  step.from = from == nullptr ? 0 : from->node;
  step.to = to.node;
  step.copied_bytes = bytes_to_copy(piece);
  for (const mkv::Replica& replica : piece.placement->replicas()) {
    if (replica.node() != step.from) *job.add_replicas() = replica;
  }
  mkv::Replica& added = *job.add_replicas();
  added.set_node(to.node);
  added.set_member(to.member);
  for (Host* const host : {piece.leader, &to})
    host->credit_bytes -= static_cast<std::int64_t>(step.copied_bytes);
  shift(piece, from, to);
  sort_takers();
}

Step& Board::add_step(Reason reason, Piece& piece) {
  piece.is_taken = true;
  return plan.steps.emplace_back(
      Step{.reason = reason, .shape = piece.shape(), .leader = piece.leader->node});
}

mkv::Job& Board::add_job(Reason reason, Piece& piece, mkv::Job::Kind kind) {
  ++jobs_;
  mkv::Job& job = add_step(reason, piece).job.emplace(placement::job_about(kind, piece.shape()));
  job.set_planned_at(registry_.state().last_number());
  return job;
}

void Board::note(Obstacle obstacle, const Piece& piece) {
  plan.obstacles[obstacle].push_back(piece.placement);
}

}  // namespace plumbline::planner
