// The view is the namespace at one revision. Events collect beside it, and complete() moves it to
// the next revision in one step, so a reader never sees a part of a batch or of a new state. The
// client's own writes lie over the view until the stream reaches them.

#include "nodes/controller/cache/cache.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::cache {
namespace {

bool is_outdated(const Change& change, const Table& table) {
  const Change* const known = table.find(change.key);
  return known != nullptr && known->revision > change.revision;
}

void apply_to(Table& state, Change change) {
  if (change.value) {
    state.put(std::move(change));
  } else {
    state.erase(change.key);
  }
}

std::optional<Value> value_of(const Change* change) {
  return change == nullptr ? std::nullopt : change->value;
}

}  // namespace

const Change* View::find(std::string_view key) const {
  // An own delete hides the value that the stream has not removed yet.
  if (const Change* const own = own_.find(key)) return own->value ? own : nullptr;
  return state_.find(key);
}

Change View::read(const std::string& key) const {
  if (const Change* const own = own_.find(key)) return *own;
  if (const Change* const known = state_.find(key)) return *known;
  return {key, std::nullopt, revision_};
}

std::vector<Change> View::read_all() const {
  std::vector<Change> all;
  for (const Change* const known : state_.all()) {
    if (own_.find(known->key) == nullptr) all.push_back(*known);
  }
  const auto first_own = std::ssize(all);
  for (const Change* const own : own_.all()) {
    if (own->value) all.push_back(*own);
  }
  std::inplace_merge(all.begin(), all.begin() + first_own, all.end(),
                     [](const Change& a, const Change& b) { return a.key < b.key; });
  return all;
}

void Cache::begin_state() {
  // A state has no events for deleted keys. If it began as the present one, they would stay.
  next_ = Table();
  incomplete_.clear();
}

void Cache::receive(Change change) {
  if (next_) {
    if (!is_outdated(change, *next_)) apply_to(*next_, std::move(change));
  } else if (change.revision > view_.revision_) {
    Change& last = incomplete_[change.key];
    last = std::move(change);
  }
}

std::vector<Update> Cache::complete(Revision revision) {
  // Only a whole new state may take the view back to an earlier revision.
  if (!next_ && revision < view_.revision_) return {};
  std::vector<Update> updates =
      next_ ? replace_state(*std::exchange(next_, std::nullopt), revision) : apply_changes();
  std::stable_sort(updates.begin(), updates.end(),
                   [](const Update& a, const Update& b) { return a.revision < b.revision; });
  PLUMB_ASSERT(incomplete_.empty(), "a revision is shown as a whole");
  view_.loaded_ = true;
  view_.revision_ = revision;
  // The state now includes these writes. If they stayed, they would hide later changes of others.
  for (const Change* const own : view_.own_.all()) {
    if (own->revision <= revision) view_.own_.erase(own->key);
  }
  return updates;
}

std::vector<Update> Cache::apply_changes() {
  std::vector<Update> updates;
  for (auto& [key, change] : std::exchange(incomplete_, {})) {
    updates.push_back({change, value_of(view_.state_.find(key))});
    apply_to(view_.state_, std::move(change));
  }
  return updates;
}

std::vector<Update> Cache::replace_state(Table next, Revision revision) {
  // Every member sends a current state. One with a lower revision therefore comes from a new store
  // at the same address, which has none of this client's writes.
  if (revision < view_.revision_) view_.own_ = {};
  std::vector<Update> updates;
  for (const Change* const now : next.all()) {
    const Change* const before = view_.state_.find(now->key);
    if (before == nullptr || *before != *now) updates.push_back({*now, value_of(before)});
  }
  for (const Change* const before : view_.state_.all()) {
    if (next.find(before->key) != nullptr) continue;
    updates.push_back({{before->key, std::nullopt, revision}, before->value});
  }
  view_.state_ = std::move(next);
  return updates;
}

void Cache::interrupt() {
  next_.reset();
  incomplete_.clear();
}

void Cache::wrote(Change change) {
  // The stream, or the answer to a later write, may have overtaken this answer with a newer value.
  if (change.revision <= view_.revision_ || is_outdated(change, view_.own_)) return;
  view_.own_.put(std::move(change));
}

}  // namespace plumbline::cache
