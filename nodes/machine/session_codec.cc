// Between sessions and their bytes in a captured state (FORMAT.md).

#include <algorithm>
#include <string>

#include "nodes/base/little_endian.h"
#include "nodes/machine/session_format.h"
#include "nodes/machine/sessions.h"
#include "nodes/machine/taken.h"

namespace plumbline::machine {
namespace {

void append_answer(Bytes& into, Sequence sequence, const Answer& answer) {
  const BytesView value = answer.value ? BytesView(*answer.value) : BytesView();
  append_number(into, sequence.value);
  append_number(into, answer.revision.value);
  append_number(into, answer.session.value);
  append_number(into, static_cast<std::uint8_t>(answer.outcome));
  append_number(into, static_cast<std::uint8_t>(answer.value ? 1 : 0));
  append_number(into, std::uint16_t{0});
  append_number(into, static_cast<std::uint32_t>(value.size()));
  into += value;
}

// Answers come in order, each once.
Taken take_answer(BytesView rest, std::map<Sequence, Answer>& answers) {
  if (rest.size() < kAnswerHeadBytes) return kMoreNeeded;
  const Sequence sequence(number_at<std::uint64_t>(rest, 0));
  const auto outcome = number_at<std::uint8_t>(rest, 24);
  const auto has_value = number_at<std::uint8_t>(rest, 25);
  const std::size_t value_bytes = number_at<std::uint32_t>(rest, 28);
  const std::size_t whole = kAnswerHeadBytes + value_bytes;
  if (rest.size() < whole) return kMoreNeeded;
  const bool follows = answers.empty() || answers.rbegin()->first < sequence;
  const bool sound = outcome <= static_cast<std::uint8_t>(Outcome::kInvalid) && has_value <= 1 &&
                     number_at<std::uint16_t>(rest, 26) == 0 &&
                     (has_value == 1 || value_bytes == 0);
  if (!sound || !follows)
    return corrupt("invalid answer " + std::to_string(sequence.value) + " of a session");
  Answer& answer = answers[sequence];
  answer.outcome = static_cast<Outcome>(outcome);
  answer.revision = Revision(number_at<std::uint64_t>(rest, 8));
  answer.session = SessionId(number_at<std::uint64_t>(rest, 16));
  if (has_value == 1) answer.value = rest.substr(kAnswerHeadBytes, value_bytes);
  return std::optional(whole);
}

}  // namespace

void Sessions::append(Bytes& into, SessionId id, const Session& session) {
  append_number(into, id.value);
  append_number(into, session.last_used.value);
  append_number(into, session.idle_entries);
  append_number(into, session.first_unfinished.value);
  const std::uint64_t answers = session.answers.size();
  append_number(into, session.owner != 0 ? answers | kSessionHasOwner : answers);
  if (session.owner != 0) append_number(into, session.owner);
  for (const auto& [sequence, answer] : session.answers) append_answer(into, sequence, answer);
}

Taken Sessions::take(BytesView bytes) {
  if (bytes.size() < kSessionHeadBytes) return kMoreNeeded;
  const SessionId id(number_at<std::uint64_t>(bytes, 0));
  Session session{.last_used = LogIndex(number_at<std::uint64_t>(bytes, 8)),
                  .idle_entries = number_at<std::uint64_t>(bytes, 16),
                  .first_unfinished = Sequence(number_at<std::uint64_t>(bytes, 24)),
                  .answers = {}};
  std::size_t taken = kSessionHeadBytes;
  const auto answers = number_at<std::uint64_t>(bytes, 32);
  if ((answers & kSessionHasOwner) != 0) {
    taken += sizeof(session.owner);
    if (bytes.size() < taken) return kMoreNeeded;
    session.owner = number_at<std::uint64_t>(bytes, kSessionHeadBytes);
    if (session.owner == 0) return corrupt("invalid owner of session " + std::to_string(id.value));
  }
  for (auto left = answers & ~kSessionHasOwner; left > 0; --left) {
    const Taken answer = take_answer(bytes.substr(taken), session.answers);
    if (!answer || !*answer) return answer;
    taken += **answer;
  }
  if (!may_restore(id, session)) return corrupt("invalid session " + std::to_string(id.value));
  restore(id, std::move(session));
  return std::optional(taken);
}

bool Sessions::may_restore(SessionId id, const Session& session) const {
  const bool fits = all().size() < kSessionsMax && (all().empty() || all().rbegin()->first < id) &&
                    session.answers.size() <= kAnswersMax;
  const bool line_holds =
      session.answers.empty() || session.answers.begin()->first >= session.first_unfinished;
  return fits && line_holds && id.value <= session.last_used.value &&
         by_use_.count(session.last_used) == 0;
}

}  // namespace plumbline::machine
