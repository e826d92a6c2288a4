#include "nodes/controller/store.h"

#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/trace/trace.h"
#include "nodes/world/address.h"

namespace plumbline::controller {
namespace {

const trace::Probe kReadExpiresKeys{"controller.read_expires_keys", trace::Probe::Need::kOptional};
const trace::Probe kTokenChanged{"controller.token_changed", trace::Probe::Need::kOptional};
const trace::Probe kWriteRepeated{"controller.write_repeated", trace::Probe::Need::kOptional};
const trace::Probe kViewDropped{"controller.read_dropped", trace::Probe::Need::kOptional};
const trace::Probe kDeniedInLog{"controller.denied_in_log", trace::Probe::Need::kOptional};

// Clients give up after 5 s.
constexpr Duration kTimeMax = seconds(4);

// REQUIRES: the request is not done.
Refusal failure_of(const replica::Reply& reply) {
  switch (reply.how) {
    case replica::Ended::kNotLeader:
      if (reply.cause == replica::Cause::kConnection)
        return {503, because(why::kNodesMissing,
                             "this member cannot reach the leader; ask another one")};
      if (reply.cause == replica::Cause::kTime)
        return {503, because(why::kHindered, "the leader is not ready yet; repeat the request")};
      return {503,
              because(why::kNoLeader,
                      "this member reaches no leader; ask another one, or repeat the request")};
    case replica::Ended::kNotCommitted:
    case replica::Ended::kTransferring:
      return {503, because(why::kNoLeader, "the leader has changed; repeat the request")};
    case replica::Ended::kOverloaded:
      return {503, because(reply.is_shed ? why::kHindered : why::kBacklog,
                           "too many requests; repeat this one later")};
    case replica::Ended::kNotReady:
      return {503, "the leader refuses this member; all need the same administrator's token"};
    case replica::Ended::kNoSpace:
      return {507, because(why::kDiskFull, reply.detail.empty()
                                               ? "the disk of the server is full"
                                               : "the request is too large: " + reply.detail)};
    case replica::Ended::kInvalid: return {400, reply.detail};
    case replica::Ended::kDone:
    case replica::Ended::kUnknown:
    case replica::Ended::kChangePending:
    case replica::Ended::kNotCaughtUp:
    case replica::Ended::kMembersDiffer: break;
  }
  return {504, because(why::kUnknownOutcome,
                       "the outcome is unknown: a write may have taken effect, or may yet")};
}

// A read has no outcome that could be unknown.
std::optional<Refusal> failure_of_read(const replica::Reply& reply) {
  if (reply.how == replica::Ended::kDone) return std::nullopt;
  if (reply.how != replica::Ended::kUnknown) return failure_of(reply);
  return Refusal{
      503, because(why::kLate, reply.cause == replica::Cause::kTime
                                   ? "this member has not caught up in time; repeat the request"
                                   : "no leader has answered in time")};
}

// Whether the guard's consent depends on the stored tokens. Requests that any token may make show
// the public status, or check again when they read.
bool needs_tokens(const Guard& guard, const Access& access) {
  if (access.needs == Needs::kNothing) return false;
  return guard.is_open() ? access.needs != Needs::kToken : !guard.has_all_rights(access.caller);
}

// The session or the right may end between two attempts. That refusal would hide the first outcome.
bool holds_for_all_attempts(const replica::Reply& reply) {
  const namespaces::Verdict verdict = namespaces::outcome_of(reply.answer).verdict;
  return reply.how == replica::Ended::kDone && verdict != namespaces::Verdict::kForgotten &&
         verdict != namespaces::Verdict::kDenied;
}

Store::Written written_by(namespaces::Outcome outcome) {
  const auto refused = [&](int status) {
    return Store::Written{Refusal{status, outcome.text, outcome.revision}};
  };
  switch (outcome.verdict) {
    case namespaces::Verdict::kMismatch: return refused(412);
    case namespaces::Verdict::kConflict: return refused(409);
    case namespaces::Verdict::kAbsent: return refused(404);
    case namespaces::Verdict::kForgotten: return refused(410);
    case namespaces::Verdict::kTooLarge: return refused(413);
    case namespaces::Verdict::kDenied: return {Refusal{403, outcome.text}};
    case namespaces::Verdict::kDone: break;
  }
  return {.revision = outcome.revision, .text = std::move(outcome.text)};
}

}  // namespace

Store::Store(World& world, replica::Group& group, http2::Server& server,
             std::shared_ptr<LiveState> live, Options options)
    : world_(world),
      group_(group),
      live_(std::move(live)),
      options_(std::move(options)),
      guard_(options_.admin_token, *live_),
      executor_(world, group, server, forwarding()),
      timekeeper_(world, group, executor_, *live_, options_) {}

forward::Options Store::forwarding() {
  const auto address_of = [this](ReplicaId member) -> std::optional<Address> {
    const namespaces::Addresses& known = *live_->summary().addresses;
    if (!known.contains(member)) return std::nullopt;
    const Result<Address> address = parse_address(known.at(member));
    return address ? std::optional(*address) : std::nullopt;
  };
  return {.time_max = kTimeMax,
          .address_of = address_of,
          .prepare = [this](BytesView command) { return timekeeper_.prepare(command); },
          .credentials = [this] { return guard_.member_credentials(); },
          .is_member = [this](const http2::Metadata& sent) { return guard_.is_member(sent); }};
}

std::optional<Refusal> Store::admit(Yield& yield, const Access& access) {
  std::optional<Refusal> refusal = guard_.check(access);
  if (refusal ? access.caller.empty() : group_.has_replayed() || !needs_tokens(guard_, access))
    return refusal;
  // Another member may have granted the right a moment ago, or a restart has taken the tokens back.
  if (auto failure = reach_leader(yield)) return failure;
  return guard_.check(access);
}

Store::Written Store::write(Yield& yield, const Access& access, namespaces::Command command) {
  if (const auto problem = namespaces::problem_of(command)) return {refusal_of(*problem)};
  command.time = world_.clock.wall().ns / seconds(1).ns;
  // The state machine checks the caller again, because a revocation may enter the log first.
  if (!guard_.has_all_rights(access.caller)) command.caller = access.caller;
  const Blob encoded(namespaces::encode(command));
  const bool has_session = static_cast<bool>(command.attempt.session);
  const bool changes_token = !command.token.name.empty();
  command = {};  // short items take many times the memory of their request
  if (encoded.size() > kCommandBytesMax) {
    return {Refusal{413, "the write has " + std::to_string(encoded.size()) +
                             " bytes; the limit is " + std::to_string(kCommandBytesMax)}};
  }
  marks::may_stall(yield, "controller.write_admitted");
  const Instant limit = world_.clock.now() + kTimeMax;
  replica::Reply reply = executor_.execute(yield, encoded, Instant::never());
  if (has_session && reply.how == replica::Ended::kUnknown && world_.clock.now() < limit) {
    world_.trace.reached(kWriteRepeated);
    replica::Reply again = executor_.execute(yield, encoded, limit, replica::Repeat::kSafe);
    if (holds_for_all_attempts(again)) reply = std::move(again);
  }
  if (reply.how != replica::Ended::kDone) return {failure_of(reply)};
  namespaces::Outcome outcome = namespaces::outcome_of(reply.answer);
  if (outcome.verdict == namespaces::Verdict::kDenied) world_.trace.reached(kDeniedInLog);
  if (changes_token) world_.trace.reached(kTokenChanged);
  return written_by(std::move(outcome));
}

std::uint64_t Store::next_nonce() {
  return world_.random.bits(Key("controller.session").with(++nonces_));
}

std::optional<Refusal> Store::reach_leader(Yield& yield) {
  return failure_of_read(executor_.catch_up(yield, Instant::never()));
}

// If the deadline `first` has passed, deletes all keys that have expired by now. Merely hiding them
// would not do, because a later leader's clock may be behind.
std::optional<Refusal> Store::expire(Yield& yield, std::optional<Duration> first) {
  const Instant limit = world_.clock.now() + kTimeMax;
  std::optional<Duration> now;
  while (first && (!now || first <= now)) {
    if (world_.clock.now() > limit)
      return Refusal{503, because(why::kHindered, "many keys are expiring; repeat the request")};
    const replica::Reply reply = timekeeper_.tick_if_due(yield, *first);
    // While the log takes no entry, keys stay. No client can replace them meanwhile either.
    if (reply.how == replica::Ended::kNoSpace) return std::nullopt;
    if (!reply.index) return failure_of_read(reply);
    world_.trace.reached(kReadExpiresKeys);
    if (!now) now = live_->summary().clock;
    first = live_->summary().next_expiry;
  }
  return std::nullopt;
}

std::optional<Refusal> Store::catch_up(Yield& yield) {
  if (auto failure = reach_leader(yield)) return failure;
  return expire(yield, live_->summary().next_expiry);
}

Refusal Store::report_damage(const Error& error) {
  group_.report_damage(error);
  return {500, because(why::kDiskFailed, "the database cannot be read: ") + error.message()};
}

std::optional<Refusal> Store::show(Yield& yield, const Access& access,
                                   const namespaces::Machine::View& view) {
  marks::may_stall(yield, "controller.before_reading");
  Revision shown;
  const Status done = machine().show(yield, [&](const namespaces::Tables& tables) {
    shown = tables.revision();
    view(tables);
  });
  if (!done && is_abandoned(done.error())) {
    world_.trace.reached(kViewDropped);
    return Refusal{503, done.error().detail};
  }
  if (!done) return report_damage(done.error());
  // The rights must be at least as new as the data.
  live_->wait_for(yield, shown);
  return guard_.check(access);
}

std::optional<Refusal> Store::read(Yield& yield, const Access& access,
                                   const namespaces::Machine::View& view) {
  if (auto failure = catch_up(yield)) return failure;
  return show(yield, access, view);
}

Store::Found Store::find(Yield& yield, const Access& access, const std::string& key,
                         std::optional<Revision> at) {
  Found found;
  const auto view = [&](const namespaces::Tables& tables) {
    found = {.revision = tables.revision(), .changed = tables.usage(access.space).revision};
    namespaces::Past past = at ? tables.find_at(access.space, key, *at)
                               : namespaces::Past{true, tables.find(access.space, key)};
    if (!past.is_known) found.refusal = unknown_revision(*at);
    found.entry = std::move(past.entry);
  };
  if (auto failure = reach_leader(yield)) return {failure};
  if (auto failure = show(yield, access, view)) return {failure};
  live_->reads.count(access.space, key);
  if (at || !found.entry || found.entry->ttl == Duration()) return found;
  // The key may be due before its tick. The expiry is then committed, and the key is read again.
  const Duration deadline = found.entry->expires_at;
  if (auto failure = expire(yield, deadline)) return {failure};
  if (live_->summary().clock < deadline) return found;
  if (auto failure = show(yield, access, view)) return {failure};
  return found;
}

}  // namespace plumbline::controller
