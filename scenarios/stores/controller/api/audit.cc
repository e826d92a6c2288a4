#include "scenarios/stores/controller/api/audit.h"

#include <algorithm>
#include <any>
#include <cstdlib>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/controller/node.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"

namespace plumbline::scenarios::api {
namespace {

using controller::Needs;
using namespaces::Command;

constexpr std::size_t kShownBytesMax = 300;
// Without faults, a leader learns of a member's disk and acts on that within this time.
constexpr Duration kSpaceKnownWithin = seconds(1);

std::uint64_t hash_token(const access::Token& token) {
  std::uint64_t hash = hash_bytes(token.name + token.digest);
  for (const auto& [names, read, write] : token.permissions)
    hash = combine(hash_bytes(names.key + " " + names.end, hash), 2U * read + write);
  return hash;
}

std::uint64_t hash_tokens(const Tokens& tokens) {
  std::uint64_t hash = 0;
  for (const auto& [name, token] : tokens) hash = combine(hash, hash_token(token));
  return hash;
}

// Null: they agree.
const char* find_difference(const namespaces::Summary& summary, const State& state) {
  if (summary.revision != state.revision) return "revision";
  if (summary.forgotten != state.forgotten) return "oldest revision";
  if (summary.clock != state.clock) return "clock";
  if (state.next_expiry && (!summary.next_expiry || summary.next_expiry > state.next_expiry))
    return "next expiry";
  if (state.forgotten < state.revision && !summary.oldest_change) return "oldest change";
  if (hash_tokens(summary.rights->tokens()) != hash_tokens(*state.tokens)) return "set of tokens";
  return nullptr;
}

}  // namespace

Audit* audit_of(const ClientContext& context) {
  Audit* const* const audit = std::any_cast<Audit*>(&context.recorder.reference());
  return audit == nullptr ? nullptr : *audit;
}

std::uint64_t fingerprint_of(const Command& command) {
  std::uint64_t hash = hash_bytes(command.space + command.caller, hash_token(command.token));
  const auto add = [&](auto number) { hash = combine(hash, static_cast<std::uint64_t>(number)); };
  add(command.kind);
  for (const namespaces::Item& item : command.writes) {
    add(hash_bytes(item.key));
    add(item.value ? hash_bytes(item.value->data, static_cast<unsigned>(item.value->type)) : 0);
    add(item.ttl_ms);
    add(item.delta.has_value());
    add(item.delta.value_or(0));
    add(item.restore ? item.restore->value + 1 : 0);
    add(item.if_revision ? item.if_revision->value + 1 : 0);
    add(item.if_exists);
    add(item.expected ? hash_bytes(*item.expected) : 0);
  }
  return hash;
}

std::string shorten(const std::string& text) {
  std::string shown = text.substr(0, kShownBytesMax);
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown.size() < text.size() ? shown + "..." : shown;
}

std::string describe(const http1::Request& request) {
  return shorten(request.method + " " + request.path + (request.query.empty() ? "" : "?") +
                 request.query + (request.body.empty() ? "" : " ") + request.body);
}

Audit::Audit(sim::Simulation& simulation, const Scenario& scenario, Recorder& recorder,
             controller::Options options, Model model)
    : simulation_(simulation),
      scenario_(scenario),
      recorder_(recorder),
      options_(std::move(options)),
      model_(std::move(model)),
      entries_(model_.last() + 1) {
  recorder.reference() = this;
}

void Audit::observe(NodeId node, const replica::Replica& running) {
  const auto& member = static_cast<const controller::Node&>(running);
  const replica::Group& group = *member.group(member.options().group);
  const raft::Raft& core = *group.core();
  if (core.role() == raft::Role::kLeader && group.has_replayed())
    terms_.try_emplace(core.term(), Leadership{simulation_.now()});
  if (group.disk_is_full()) {
    full_until_[member.options().log.identity.node] =
        scenario_.faults.empty() ? simulation_.now() + kSpaceKnownWithin : TrueTime::never();
  }
  if (core.role() == raft::Role::kLeader) note_space(group);  // this event may also commit a tick
  while (core.base().index.value <= model_.last() && model_.last() < core.commit().value)
    commit(core.entry(LogIndex(model_.last() + 1)));
  const Index applied = group.applied().value;
  if (core.role() == raft::Role::kLeader) {
    note_stall(node, applied, core.last_index().value > applied);
  } else {
    advances_.erase(node);
  }
  if (std::exchange(checked_[node], applied) != applied && applied <= model_.last())
    check_summary(node, applied, member.summary());
}

// By the manual, TTLs stand still when the leader has applied no waiting write for a second. Its
// clock may be fast, and it looks only now and then.
void Audit::note_stall(NodeId node, Index applied, bool waits) {
  const TrueTime now = simulation_.now();
  Advance& last = advances_.try_emplace(node, Advance{now, applied}).first->second;
  const Duration still = now - last.at + milliseconds(200);
  if (still + drift_over(still) > seconds(1)) stalled_at_ = now;
  if (!waits || applied != last.applied) last = {now, applied};
}

// docs/operating/disks.md: the leader drops history only while no majority has space, and only as
// long as the history has a delete.
void Audit::note_space(const replica::Group& leader) {
  const TrueTime now = simulation_.now();
  if (leader.disk_is_full() || leader.slows_writers()) held_back_at_ = now;
  if (full_until_.empty()) return;
  const raft::Raft& core = *leader.core();
  raft::Voters with_space;
  if (!leader.disk_is_full()) with_space.push_back(core.self());
  for (const raft::Progress& peer : core.leading()->peers) {
    const bool is_full = full_until_[raft::node_of(core.configuration(), peer.id)] >= now;
    if (!is_full && !peer.silent && !peer.in_doubt) with_space.push_back(peer.id);
  }
  if (!raft::is_quorum(core.configuration(), with_space)) short_at_ = held_back_at_ = now;
  const Index applied = std::min<Index>(leader.applied().value, model_.last());
  if (short_at_ >= now - kSpaceKnownWithin && model_.at(applied).forgotten < last_delete_)
    may_drop_until_[core.term()] = core.last_index().value;
}

void Audit::commit(const raft::Entry& logged) {
  Entry& entry = entries_.emplace_back(Entry{simulation_.now(), logged.term});
  if (logged.kind != raft::EntryKind::kCommand) return model_.skip();
  const std::optional<Command> command = namespaces::decode_command(logged.payload.view());
  if (!command) return model_.skip();
  check_clock(*command, entry);
  const State before = model_.now();
  entry.fingerprint = fingerprint_of(*command);
  entry.attempt = command->attempt;
  entry.nonce = command->nonce;
  entry.answer = model_.execute(*command);
  const bool has_effect =
      entry.answer.revision > before.revision || model_.now().tokens != before.tokens;
  if (entry.answer.status == 200 && has_effect && permits_.contains(entry.fingerprint))
    withdraw(*command);
  for (const Version* const one : model_.changes("", before.revision, model_.now().revision)) {
    if (!one->value) last_delete_ = one->revision;
  }
  if (command->kind != Command::Kind::kTick) return;
  const bool may_drop = command->tick.history_bytes < options_.history_bytes &&
                        model_.last() <= may_drop_until_[entry.term] &&
                        may_lack_space(entry.committed);
  if (command->tick.history_age != options_.history_age ||
      (command->tick.history_bytes != options_.history_bytes && !may_drop)) {
    recorder_.object(kMembers, "the leader drops more history than options and full disks allow");
  }
}

// Time counts only while a leader serves requests. Otherwise no client could renew its key.
void Audit::check_clock(const Command& command, Entry& entry) {
  Duration latest = model_.now().clock;
  if (const auto term = terms_.find(entry.term); term != terms_.end()) {
    auto& [ready, first_clock] = term->second;
    if (!first_clock) first_clock = latest;
    entry.clock_runs = command.clock > *first_clock;
    const Duration served = entry.committed - ready;
    latest = *first_clock + served + drift_over(served);
  }
  if (command.clock <= latest) return;
  recorder_.object(kClock, "the clock of TTLs is " +
                               std::to_string((command.clock - latest).ns / 1000) +
                               " us ahead of the time for which the leader of term " +
                               std::to_string(entry.term.value) + " has served requests");
}

// A member publishes its summary before it counts the batch as applied.
void Audit::check_summary(NodeId node, Index applied, const namespaces::Summary& summary) {
  for (Index index = applied; index <= model_.last(); ++index) {
    if (find_difference(summary, model_.at(index)) == nullptr) return;
  }
  recorder_.object(kMembers, "after entry " + std::to_string(applied) + ", " +
                                 simulation_.name(node) + " has another " +
                                 find_difference(summary, model_.at(applied)) + " than the model");
}

Duration Audit::drift_over(Duration time) const {
  std::int64_t ppm = scenario_.clock.drift_ppm_max.low;
  for (const Fault& fault : scenario_.faults) {
    if (fault.kind == FaultKind::kClockDrift) ppm += std::abs(fault.amount);
  }
  return (time / 1'000'000 + nanoseconds(1)) * ppm + milliseconds(1);
}

// A full store may drop its history, and shows an expired key until it can log the delete.
bool Audit::may_lack_space(TrueTime since) const {
  Umpire* const umpire = recorder_.umpire();
  return umpire != nullptr && umpire->excuses(Excuse::kNoSpace, NodeId(), since);
}

bool Audit::has_disk_faults() const {
  return std::ranges::any_of(scenario_.faults, [](const Fault& fault) {
    const FaultFamily family = family_of(fault.kind);
    return family == FaultFamily::kOperator ||
           (family == FaultFamily::kDisk && fault.kind != FaultKind::kDiskSlow);
  });
}

Index Audit::committed_at(TrueTime time) const {
  const auto later = std::ranges::lower_bound(entries_, time, {}, &Entry::committed);
  return std::max<Index>(1, static_cast<Index>(later - entries_.begin())) - 1;
}

Duration Audit::expired_at(TrueTime time) const {
  const Index index = committed_at(time);
  const Entry& last = entries_[index];
  // The clock stands while the store takes no writes, and until the leader has noticed their
  // return.
  const TrueTime shortly_before = last.committed - seconds(1);
  if (stalled_at_ >= shortly_before ||
      (held_back_at_ >= shortly_before && may_lack_space(shortly_before)))
    return {};
  const bool runs_on =
      last.clock_runs && last.term == terms_.rbegin()->first && last.term == entries_.back().term;
  const Duration since = time - last.committed;
  return runs_on ? model_.at(index).clock + since - drift_over(since) : Duration();
}

Bytes Audit::caller_of(const std::string& secret) const {
  const bool has_all_rights = options_.admin_token.empty() || secret == options_.admin_token;
  return has_all_rights ? Bytes() : access::digest_of(secret);
}

int Audit::refusal_at(Index index, const Claim& claim) const {
  const Bytes caller = caller_of(claim.secret);
  if (claim.needs == Needs::kNothing || caller.empty()) return 0;
  const access::Token* const token = model_.at(index).find_token(caller);
  if (token == nullptr) return 401;
  if (claim.needs == Needs::kToken) return 0;
  const auto right = claim.needs == Needs::kRead ? access::Right::kRead : access::Right::kWrite;
  return claim.needs != Needs::kAdmin && allows(*token, right, claim.space) ? 0 : 403;
}

bool Audit::was_allowed(Index from, const Claim& claim, Revision shown) const {
  for (Index end = model_.last() + 1; end > from && model_.at(end - 1).revision >= shown; --end) {
    if (refusal_at(end - 1, claim) == 0) return true;
  }
  return false;
}

void Audit::check_refusal(Index from, const Claim& claim, const http1::Request& request,
                          int status) {
  if (status != 401 && status != 403) return;
  for (Index index = from; index <= model_.last(); ++index) {
    const int expected = refusal_at(index, claim);
    // A write of an unknown token gets 403 if it has entered the log.
    if (expected == status || (expected == 401 && claim.needs == Needs::kWrite)) return;
  }
  recorder_.object(kRights, describe(request) + " with the secret \"" + claim.secret +
                                "\" got status " + std::to_string(status) +
                                ", which the rights during the request do not explain");
}

void Audit::permit(const Command& command) { ++permits_[fingerprint_of(command)]; }

void Audit::withdraw(const Command& command) {
  if (--permits_[fingerprint_of(command)] >= 0) return;
  const std::string subject = command.writes.empty()
                                  ? "token " + command.token.name
                                  : "key " + command.writes.front().key + " in " + command.space;
  recorder_.object(kAnswers, "a write of " + shorten(subject) +
                                 " has taken effect twice, or although it was refused");
}

}  // namespace plumbline::scenarios::api
