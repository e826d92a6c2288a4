#include "scenarios/stores/controller/api/judged_cache.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "scenarios/stores/controller/api/operations.h"

namespace plumbline::scenarios::api {
namespace {

using client::Ending;
using client::Sync;

std::optional<cache::Value> cached(const std::optional<namespaces::Value>& value) {
  if (!value) return std::nullopt;
  return cache::Value{text_of(*value), name_of(value->type)};
}

}  // namespace

JudgedCache::JudgedCache(Caller& caller, const JudgedCache* earlier)
    : context_(caller.context),
      audit_(caller.audit),
      model_(caller.model),
      space_(caller.one_of({"api", "api", "api/ü"})),
      sync_(caller.one_of({Sync::kStream, Sync::kStream, Sync::kPolling, Sync::kOnDemand})),
      cache_(context_.world, draw_options(caller, earlier)) {
  cache_.subscribe();
  const Duration pause = milliseconds(caller.one_of({0, 1500}));
  context_.world.tasks.spawn(
      "callbacks", [this, known = values_at(cache_.view().revision()), pause](Yield& yield) {
        take_callbacks(yield, known, pause);
      });
}

client::NamespaceOptions JudgedCache::draw_options(Caller& caller, const JudgedCache* earlier) {
  client::NamespaceOptions options{.name = space_,
                                   .sync = sync_,
                                   .refresh_interval = milliseconds(caller.one_of({700, 2500})),
                                   .backlog_bytes = caller.one_of<std::size_t>({1, 1 << 20})};
  const std::vector<Server>& servers = context_.servers;
  const std::size_t first = caller.below(servers.size());
  for (std::size_t i = 0; i < servers.size(); ++i)
    options.controller.members.push_back(servers[(first + i) % servers.size()].address);
  options.controller.token = audit_.options().admin_token;
  options.controller.attempt = attempt_time();
  if (earlier != nullptr && earlier->space_ == space_) options.start = earlier->cache_.view();
  options.publish = [this](const cache::View& view) { check_view(view); };
  return options;
}

void JudgedCache::fail(const std::string& problem) {
  context_.recorder.object(kCaches, "the cache of c" + std::to_string(context_.slot.id) + " for " +
                                        space_ + " " + shorten(problem));
}

// A copy of the view must not change while the cache goes on.
void JudgedCache::use(Caller& caller) {
  const cache::View copy = cache_.view();
  const std::vector<cache::Change> before = copy.read_all();
  caller.patience = milliseconds(context_.slot.spec.timeout_ms);
  if (caller.one_in(2)) {
    write(caller);
  } else if (caller.one_in(3)) {
    const Revision due = model_.last_change(space_, model_.now().revision);
    caller.was_served = cache_.refresh(caller.yield, caller.deadline()).ok();
    if (caller.was_served && cache_.view().revision() < due)
      fail("lacks revision " + std::to_string(due.value) + " after a refresh");
  } else {
    get(caller);
  }
  for (const cache::Change& entry : before) check_change(entry, copy.revision());
  if (copy.read_all() != before) fail("has changed a view that a reader holds");
}

// The client asks the store before it reports a key as absent.
void JudgedCache::get(Caller& caller) {
  const std::string key = caller.draw_key(space_);
  const Index from = model_.last();
  const client::NamespaceOutcome got = cache_.get(caller.yield, key, caller.deadline());
  caller.was_served = got.ok();
  if (!got.ok()) return;
  check_change({key, got.value, got.revision}, cache_.view().revision());
  if (got.value) return;
  for (Revision at = model_.at(from).revision; at <= model_.now().revision; at = at.next()) {
    if (model_.find(space_, key, at) == nullptr) return;
  }
  fail("reports an existing key as absent: " + key);
}

void JudgedCache::write(Caller& caller) {
  namespaces::Command command{.space = space_, .writes = draw_items(caller, space_)};
  std::vector<client::KeyWrite> writes;
  for (const namespaces::Item& item : command.writes) {
    writes.push_back({item.key, cached(item.value), {}, item.if_revision, item.expected});
    if (item.ttl_ms != 0) writes.back().ttl_ms = item.ttl_ms;
  }
  const auto delta = static_cast<std::int64_t>(caller.below(2000)) - 1000;
  const bool increments = caller.one_in(4);
  if (increments) command.writes = {{.key = writes.front().key, .delta = delta}};
  const Index from = model_.last();
  const Instant began = context_.world.clock.now();
  audit_.permit(command);
  const client::NamespaceOutcome outcome =
      increments ? cache_.increment(caller.yield, writes.front().key, delta, caller.deadline())
                 : cache_.write(caller.yield, writes, caller.deadline());
  caller.was_served = outcome.ok();
  if (!outcome.ok() && outcome.ending != Ending::kUnknown) audit_.withdraw(command);
  if (outcome.ok() || outcome.ending == Ending::kConflict) check_outcome(from, command, outcome);
  // The client waits for its copy after a comparison, but only for a limited time.
  const bool compares = std::ranges::any_of(command.writes, [](const namespaces::Item& item) {
    return item.if_revision || item.expected;
  });
  if (compares && outcome.ok() && cache_.view().revision() < outcome.revision &&
      context_.world.clock.now() - began < std::min(caller.patience, attempt_time())) {
    fail("does not catch up after a write with a condition");
  }
  if (!outcome.ok()) return;
  for (const namespaces::Item& item : command.writes)
    written_[item.key] = std::max(written_[item.key], outcome.revision);
  check_view(cache_.view());
}

void JudgedCache::check_outcome(Index from, const namespaces::Command& command,
                                const client::NamespaceOutcome& outcome) {
  const std::uint64_t fingerprint = fingerprint_of(command);
  for (Index index = from + 1; index <= model_.last(); ++index) {
    if (audit_.entry(index).fingerprint != fingerprint) continue;
    const auto& [status, revision, sum] = audit_.entry(index).answer;
    if (status != (outcome.ok() ? 200 : 412)) continue;
    if (!outcome.ok()) return;
    if (revision == outcome.revision && sum == outcome.value.value_or(cache::Value()).text) return;
  }
  fail("reports a result that the model does not give, for key " + command.writes.front().key);
}

// An own write may be later than the view.
void JudgedCache::check_change(const cache::Change& change, Revision at) {
  at = std::max(at, change.revision);
  const Version* const version = model_.find(space_, change.key, at);
  const bool is_right = version == nullptr ? !change.value
                                           : change.value == cached(version->value) &&
                                                 change.revision == version->revision;
  if (is_right) return;
  fail("differs from revision " + std::to_string(at.value) + " in key " + change.key);
}

void JudgedCache::check_view(const cache::View& view) {
  const Revision at = view.revision();
  if (at < shown_) fail("goes back to revision " + std::to_string(at.value));
  std::erase_if(written_, [&](const auto& own) { return own.second <= at; });
  for (const auto& [key, revision] : written_) {
    if (view.read(key).revision < revision) fail("lacks its own write of key " + key);
    check_change(view.read(key), at);
  }
  const std::vector<const Version*> changes = model_.changes(space_, std::exchange(shown_, at), at);
  for (const Version* const changed : changes) check_change(view.read(changed->key), at);
}

JudgedCache::Values JudgedCache::values_at(Revision revision) const {
  Values values;
  for (const Version* const version : model_.list(space_, revision))
    values.emplace_hint(values.end(), version->key, *cached(version->value));
  return values;
}

// A subscriber that applies all updates to `known` has the state of the view.
void JudgedCache::take_callbacks(Yield& yield, Values known, Duration pause) {
  for (Revision last;;) {
    const std::vector<cache::Update> updates = cache_.next_updates(yield);
    if (updates.empty()) return;
    for (const cache::Update& update : updates) {
      check_change(update, {});
      std::optional<cache::Value> previous;
      if (auto old = known.extract(update.key)) previous = std::move(old.mapped());
      if (update.previous != previous || update.value == previous || update.revision < last)
        fail("has a callback that does not follow from the earlier ones, for key " + update.key);
      if (update.value) known[update.key] = *update.value;
      last = update.revision;
    }
    if (known != values_at(cache_.view().revision())) fail("has left out a callback");
    context_.world.tasks.sleep_until(yield, context_.world.clock.now() + pause);
  }
}

}  // namespace plumbline::scenarios::api
