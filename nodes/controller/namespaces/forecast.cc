// Answers a put from memory, before SQLite has it. Writer executes the same command later, and
// other members may use only Writer for it. So the forecast declines each command whose answer or
// revision could depend on a stored row.

#include "nodes/controller/namespaces/forecast.h"

#include <algorithm>
#include <map>
#include <string>

namespace plumbline::namespaces {
namespace {

// Whatever the keys have been, the command makes one revision.
bool only_puts(const Command& command) {
  const auto is_put = [](const Item& item) { return item.value && !item.reads(); };
  return command.kind == Command::Kind::kWrite && !command.writes.empty() &&
         !may_replace_too_much(command) && std::ranges::all_of(command.writes, is_put);
}

}  // namespace

std::optional<machine::Answer> Forecast::execute(LogIndex index, Command& command) {
  summary_.clock = std::max(summary_.clock, command.clock);
  if (!only_puts(command) || !is_allowed(command, *summary_.rights)) return std::nullopt;
  // The expiry of one of its keys would make another revision.
  if (summary_.next_expiry && *summary_.next_expiry <= summary_.clock) return std::nullopt;
  if (!command.attempt.session) return put(command);
  return sessions_.answer_once(index, command, [&] { return put(command); });
}

machine::Answer Forecast::put(Command& command) {
  std::map<std::string, Item*> last;
  for (Item& item : command.writes) last[std::move(item.key)] = &item;
  summary_.revision = summary_.revision.next();
  Commit& made = commits_.emplace_back(Commit{summary_.revision, command.space});
  for (const auto& [key, item] : last) {
    made.writes.push_back({key, std::move(item->value)});
    if (item->ttl_ms != 0) summary_.note_expiry(summary_.clock + milliseconds(item->ttl_ms));
  }
  if (!summary_.oldest_change) summary_.oldest_change = summary_.clock;
  return to_answer({.revision = summary_.revision});
}

Changes Forecast::take_changes() {
  sessions_.take_changed();
  return {std::exchange(commits_, {}), summary_};
}

void Forecast::note(LogIndex index, const Command& command, const machine::Answer& answer) {
  if (outcome_of(answer).verdict == Verdict::kDenied) return;
  if (command.kind == Command::Kind::kOpenSession) sessions_.open(index, command);
  if (command.kind == Command::Kind::kWrite && command.attempt.session) {
    sessions_.answer_once(index, command, [&] { return answer; });
  }
}

void Forecast::continue_from(const Summary& summary) {
  take_changes();
  summary_ = summary;
}

}  // namespace plumbline::namespaces
