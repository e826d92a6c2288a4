#include "nodes/machine/sessions.h"

#include <algorithm>
#include <limits>

#include "nodes/base/assert.h"
#include "nodes/machine/session_format.h"

namespace plumbline::machine {
namespace {

LogIndex deadline_of(const Sessions::Session& session) {
  const std::uint64_t room = std::numeric_limits<std::uint64_t>::max() - session.last_used.value;
  return session.last_used.plus(std::min(session.idle_entries, room));
}

std::uint64_t encoded_bytes_of(const Answer& answer) {
  return kAnswerHeadBytes + (answer.value ? answer.value->size() : 0);
}

std::uint64_t encoded_bytes_of(const Sessions::Session& session) {
  std::uint64_t bytes = kSessionHeadBytes + (session.owner != 0 ? sizeof(session.owner) : 0);
  for (const auto& [sequence, answer] : session.answers) bytes += encoded_bytes_of(answer);
  return bytes;
}

}  // namespace

void Sessions::expire(LogIndex index) {
  while (!deadlines_.empty() && deadlines_.begin()->first < index) {
    drop(deadlines_.begin()->second);
  }
}

SessionId Sessions::open(LogIndex index, std::uint64_t idle_entries) {
  return open(index, idle_entries, 0);
}

std::uint64_t Sessions::owner_of(SessionId id) const {
  const auto found = all().find(id);
  return found == all().end() ? 0 : found->second.owner;
}

SessionId Sessions::open(LogIndex index, std::uint64_t idle_entries, std::uint64_t owner) {
  if (all().size() >= kSessionsMax) drop(by_use_.begin()->second);
  const SessionId id(index.value);
  restore(id, {.last_used = index, .idle_entries = idle_entries, .answers = {}, .owner = owner});
  return id;
}

Sessions::Session* Sessions::use(LogIndex index, const Attempt& attempt) {
  if (all().count(attempt.session) == 0) return nullptr;
  Session& session = change(attempt.session);
  unschedule(attempt.session, session);
  session.last_used = index;
  session.first_unfinished = std::max(session.first_unfinished, attempt.first_unfinished);
  auto& answers = session.answers;
  while (!answers.empty() && answers.begin()->first < session.first_unfinished) {
    encoded_bytes_ -= encoded_bytes_of(answers.begin()->second);
    answers.erase(answers.begin());
  }
  schedule(attempt.session, session);
  // Its answer was forgotten, at the client's word or for want of room: whether it was executed
  // cannot be said any more.
  return attempt.sequence < session.first_unfinished ? nullptr : &session;
}

void Sessions::remember(Session& session, Sequence sequence, const Answer& answer) {
  auto& answers = session.answers;
  answers.emplace(sequence, answer);
  encoded_bytes_ += encoded_bytes_of(answer);
  if (answers.size() > kAnswersMax) forget_first(session);
  keep_to_bytes();
}

// REQUIRES: there is one.
void Sessions::forget_first(Session& session) {
  const auto first = session.answers.begin();
  session.first_unfinished = first->first.next();
  encoded_bytes_ -= encoded_bytes_of(first->second);
  session.answers.erase(first);
}

// The session that was just used is the last of them.
void Sessions::keep_to_bytes() {
  for (auto use = by_use_.begin(); encoded_bytes_ > kBytesMax && use != by_use_.end(); ++use) {
    if (all().at(use->second).answers.empty()) continue;
    Session& session = change(use->second);
    while (encoded_bytes_ > kBytesMax && !session.answers.empty()) forget_first(session);
  }
}

void Sessions::restore(SessionId id, Session session) {
  PLUMB_ASSERT(all().count(id) == 0 && by_use_.count(session.last_used) == 0);
  schedule(id, session);
  encoded_bytes_ += encoded_bytes_of(session);
  change(id) = std::move(session);
}

void Sessions::drop(SessionId id) {
  const Session& session = all().at(id);
  unschedule(id, session);
  encoded_bytes_ -= encoded_bytes_of(session);
  sessions_.erase(id);
  if (changed_) changed_->insert(id);
}

Sessions::Session& Sessions::change(SessionId id) {
  if (changed_) changed_->insert(id);
  return sessions_.change(id);
}

std::set<SessionId> Sessions::take_changed() {
  std::set<SessionId> changed;
  if (changed_) changed.swap(*changed_);
  changed_.emplace();
  return changed;
}

void Sessions::schedule(SessionId id, const Session& session) {
  by_use_.emplace(session.last_used, id);
  if (session.idle_entries != 0) deadlines_.emplace(deadline_of(session), id);
}

void Sessions::unschedule(SessionId id, const Session& session) {
  by_use_.erase(session.last_used);
  deadlines_.erase({deadline_of(session), id});
}

}  // namespace plumbline::machine
