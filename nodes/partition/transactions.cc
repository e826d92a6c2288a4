// The leader of the group that has a request's first key runs its two_phase::Coordinator. If that
// node fails, entries stay in the ledgers of the participants. The leader of each such group then
// starts a coordinator from its entry. Several coordinators of one transaction do no harm, because
// only the first DECIDE in the primary key's group counts.

#include "nodes/partition/transactions.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"

namespace plumbline::partition {
namespace {

const trace::Probe kCoordinated{"partition.two_phase", trace::Probe::Need::kOptional};
const trace::Probe kResumed{"partition.transaction_resumed", trace::Probe::Need::kOptional};

constexpr Duration kRoundPause = milliseconds(20);
// Each takes a fiber. The others stay in their ledgers, and are resumed later.
constexpr std::size_t kCompletingMax = 2048;

}  // namespace

Transactions::Transactions(Context& context, Directory& directory, Router& router, Writer& writer,
                           Reads& reads)
    : context_(context), directory_(directory), router_(router), writer_(writer), reads_(reads) {
  append_number(id_prefix_, context_.world.self.value);
  // The count begins again at each start, but ledgers may still have ids of an earlier one.
  append_number(id_prefix_, context_.world.random.bits(Key("partition.transactions")));
}

mkv::Reply Transactions::execute(Yield& yield, GroupId group, const mkv::Call& call,
                                 Instant deadline) {
  const mkv::Command& command = call.command();
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (part == nullptr || !placement::is_serving(part->shape()))
    return make_reply(mkv::Reply::ELSEWHERE);
  const auto is_own = [&](const mkv::Operation& one) {
    return one.key() == call.key() || directory_.group_of(one.key()) == group;
  };
  // Within one group, one log entry or one read is atomic without votes. If the directory is out of
  // date, the group refuses the keys that it does not have.
  if (std::all_of(command.operations().begin(), command.operations().end(), is_own)) {
    return pipeline::only_reads(command) ? reads_.read(yield, group, call, deadline)
                                         : writer_.write(yield, group, command, deadline);
  }
  if (!context_.parts->leads(group)) return make_reply(mkv::Reply::ELSEWHERE);
  const Writer::Place place(writer_, group);
  if (auto full = place.refusal()) return *full;
  context_.world.trace.reached(kCoordinated);
  Bytes id = id_prefix_;
  append_number(id, ++count_);
  two_phase::Coordinator coordinator(id, part->state().ledger().round(), command);
  run(yield, coordinator, deadline, /*until_answered=*/true);
  // The client does not wait for FINISH. Until then the keys are locked, so no read returns their
  // old values. Without a decision in time, the transaction may still commit.
  mkv::Reply answer = coordinator.answer().value_or(make_reply(mkv::Reply::UNKNOWN));
  complete(group, std::move(id), std::move(coordinator));
  return answer;
}

void Transactions::run(Yield& yield, two_phase::Coordinator& coordinator, Instant deadline,
                       bool until_answered) {
  const auto is_over = [&] {
    return coordinator.done() || (until_answered && coordinator.answer());
  };
  while (!is_over()) {
    const std::uint64_t before = coordinator.hash();
    coordinator.take(router_.send_all(
        yield, coordinator.calls([this](BytesView key) { return directory_.group_of(key); })));
    marks::may_stall(yield, "partition.transaction_round");
    if (coordinator.hash() == before && !context_.pause(yield, kRoundPause, deadline)) return;
  }
}

void Transactions::complete(GroupId group, Bytes id, two_phase::Coordinator coordinator) {
  if (coordinator.done() ||
      completing_.size() >= marks::limit("partition.no_completion", kCompletingMax, 0))
    return;
  const auto entry = completing_.emplace(group, std::move(id));
  if (!entry.second) return;
  context_.world.tasks.spawn(
      "complete", [this, entry, own = std::move(coordinator)](Yield& yield) mutable {
        run(yield, own, context_.after(context_.options.patience), /*until_answered=*/false);
        completing_.erase(entry.first);
      });
}

void Transactions::watch(const Part& part) {
  if (part.state().ledger().prepared().empty() && part.state().ledger().committed().empty()) return;
  if (watched_.empty())
    context_.world.tasks.spawn("abandoned", [this](Yield& yield) { look_for_abandoned(yield); });
  watched_.try_emplace(GroupId(part.shape().group()));
}

// Followers look too, so that a new leader need not wait again.
void Transactions::look_for_abandoned(Yield& yield) {
  while (!watched_.empty()) {
    const bool is_early = marks::unusual("partition.resume_early");
    context_.pause(yield, is_early ? kRoundPause : context_.options.patience);
    for (auto& [group, seen] : watched_) seen = resume(group, seen);
    std::erase_if(watched_, [](const auto& one) { return one.second.empty(); });
  }
}

std::set<Bytes> Transactions::resume(GroupId group, const std::set<Bytes>& seen) {
  std::set<Bytes> ids;
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (part == nullptr) return ids;
  for (const auto* entries :
       {&part->state().ledger().committed(), &part->state().ledger().prepared()}) {
    for (const mkv::Transaction& entry : *entries) {
      ids.insert(entry.id());
      // Resuming aborts a transaction that is undecided. So an entry must have been there at the
      // last look too, which gives its own coordinator at least `patience` to end it.
      if (!seen.contains(entry.id()) || !context_.parts->leads(group)) continue;
      context_.world.trace.reached(kResumed);
      complete(group, entry.id(), two_phase::Coordinator(entry));
    }
  }
  return ids;
}

}  // namespace plumbline::partition
