#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "nodes/base/result.h"
#include "nodes/machine/answer.h"
#include "nodes/machine/freezable_map.h"

namespace plumbline::machine {

// Which command of which session this is, as its client says in the command itself.
struct Attempt {
  SessionId session;
  Sequence sequence;
  // The client has finished all commands before this one.
  Sequence first_unfinished;
};

// What is remembered of clients that retry, so that each of their commands takes effect at most
// once (thesis 6.3). Which sessions there are is decided by the log alone and so alike everywhere:
// by its order and its indices, never by a clock.
//
// Part of the state of every machine, and of its snapshots and digest: otherwise a retry that meets
// a replica restored from a snapshot would take effect twice (R-raft-25).
class Sessions {
 public:
  // The one that was used longest ago makes room for another.
  static constexpr std::size_t kSessionsMax = 4096;
  // Answers kept for one session. A client that leaves more commands unfinished has finished the
  // first of them.
  static constexpr std::size_t kAnswersMax = 1024;
  // What all of them may come to, encoded: an answer may hold a value of some megabytes. Beyond it
  // the first answers of the sessions that were used longest ago are forgotten, as if their clients
  // had finished them; the sessions live on.
  static constexpr std::uint64_t kBytesMax = 32 << 20;

  struct Session {
    LogIndex last_used;
    // The session is dropped after this many entries without use; zero: never for that reason.
    std::uint64_t idle_entries = 0;
    Sequence first_unfinished{1};
    std::map<Sequence, Answer> answers;  // of commands from first_unfinished on
    // The machine's number for the user who has opened it; zero: none.
    std::uint64_t owner = 0;

    friend bool operator==(const Session&, const Session&) = default;
  };

  // Drops those that entry `index` finds idle for too long. Before anything else of that entry.
  void expire(LogIndex index);
  SessionId open(LogIndex index, std::uint64_t idle_entries);
  SessionId open(LogIndex index, std::uint64_t idle_entries, std::uint64_t owner);
  // Zero also if the session is not known.
  std::uint64_t owner_of(SessionId id) const;
  // The answer to a command of a session. `execute()` makes it, unless this command was executed
  // before: then its first answer is given again. None when the session is not known, or when its
  // client has said, or the bounds above have decided, that this answer is not needed any more.
  template <class Execute>
  std::optional<Answer> answer_once(LogIndex index, const Attempt& attempt,
                                    const Execute& execute) {
    Session* const session = use(index, attempt);
    if (session == nullptr) return std::nullopt;
    const auto known = session->answers.find(attempt.sequence);
    if (known != session->answers.end()) return known->second;
    const Answer answer = execute();
    remember(*session, attempt.sequence, answer);
    return answer;
  }

  // For a machine that writes them to its files one by one: from the first call on, the ids of the
  // sessions that have changed or were dropped since the last one.
  std::set<SessionId> take_changed();

  FreezableMap<SessionId, Session>& states() { return sessions_; }
  const FreezableMap<SessionId, Session>::Map& all() const { return sessions_.now(); }
  // Of all of them, in the format of FORMAT.md.
  std::uint64_t encoded_bytes() const { return encoded_bytes_; }
  // The indexes that decide which session is dropped next.
  const auto& by_use() const { return by_use_; }
  const auto& deadlines() const { return deadlines_; }
  static void append(Bytes& into, SessionId id, const Session& session);
  // Takes up the session at the beginning of `bytes`, which append() wrote. Returns its length;
  // none when its end is missing. Errors: kCorrupt. REQUIRES: sessions come in the order of their
  // ids.
  Result<std::optional<std::size_t>> take(BytesView bytes);

 private:
  using Deadline = std::pair<LogIndex, SessionId>;

  // The session of an attempt, marked as used by entry `index`.
  Session* use(LogIndex index, const Attempt& attempt);
  // REQUIRES: `session` was just used, and has no answer to this command.
  void remember(Session& session, Sequence sequence, const Answer& answer);
  bool may_restore(SessionId id, const Session& session) const;
  void restore(SessionId id, Session session);
  void forget_first(Session& session);
  void keep_to_bytes();
  void drop(SessionId id);
  void schedule(SessionId id, const Session& session);
  void unschedule(SessionId id, const Session& session);
  Session& change(SessionId id);

  FreezableMap<SessionId, Session> sessions_;
  std::optional<std::set<SessionId>> changed_;  // none: nobody asks
  std::uint64_t encoded_bytes_ = 0;
  // Both follow from sessions_. An entry uses at most one session.
  std::map<LogIndex, SessionId> by_use_;
  std::set<Deadline> deadlines_;  // the last entry that does not find the session idle for too long
};

}  // namespace plumbline::machine
