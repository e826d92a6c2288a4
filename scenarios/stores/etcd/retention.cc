#include "scenarios/stores/etcd/retention.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "checker/mvcc/mvcc.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/state/machine.h"
#include "scenarios/run/check_options.h"
#include "scenarios/stores/etcd/settings.h"

namespace plumbline::scenarios {

Retention::Retention(const Scenario& scenario, Recorder& recorder)
    : recorder_(recorder),
      kept_(with_drawn_limits(scenario).maintenance),
      age_min_(kept_.history_age * (990 - check_options(scenario, {}).mvcc.drift_thousandths) /
               1000) {}

std::int64_t Retention::revision_at(TrueTime time) const {
  const auto later = revisions_.upper_bound(time);
  return later == revisions_.begin() ? 0 : std::prev(later)->second;
}

void Retention::observe(const replica::Group& member, TrueTime now) {
  if (!is_on()) return;
  const etcd::Machine& machine = etcd::machine_of(member);
  const std::int64_t revision = mvcc::number_of(machine.revision());
  if (revision > revision_at(now)) revisions_[now] = revision;
  compacted_ = std::max(compacted_, machine.compacted());
  const raft::Raft& core = *member.core();
  for (seen_ = std::max(seen_, core.base().index); seen_ < core.commit(); seen_ = seen_.next()) {
    const raft::Entry& entry = core.entry(seen_.next());
    if (entry.kind != raft::EntryKind::kCommand) continue;
    const std::optional<etcd::Request> request = etcd::decode(entry.payload.view());
    if (!request || request->method != etcd::Method::kCompact) continue;
    etcdserverpb::CompactionRequest compaction;
    if (compaction.ParseFromString(Bytes(request->message))) judge(compaction.revision(), now);
  }
}

void Retention::judge(std::int64_t compaction, TrueTime now) {
  constexpr std::int64_t kLeaderProcess = 999'999;  // no client and no watch has this number
  const auto is_its_call = [&](const checker::Operation& call) {
    return call.function == checker::Function::kCompact && call.arguments[0].number() == compaction;
  };
  if (compaction > revision_at(now - age_min_) - kept_.history_revisions) {
    if (compaction <= 1 || std::ranges::any_of(recorder_.history().operations, is_its_call)) return;
    recorder_.object("history-kept", "the leader has compacted the history up to revision " +
                                         std::to_string(compaction) + " of " +
                                         std::to_string(revision_at(now)) +
                                         ", which is more than its settings allow");
  }
  if (!checker::has_mvcc(recorder_.history())) return;
  recorder_.answered(
      recorder_.invoked(kLeaderProcess, checker::Function::kCompact, "", {compaction}),
      checker::Outcome::kUnknown);
}

bool Retention::is_overdue(TrueTime now) const {
  return compacted_ < revision_at(now - kept_.history_age - seconds(3)) - kept_.history_revisions;
}

}  // namespace plumbline::scenarios
