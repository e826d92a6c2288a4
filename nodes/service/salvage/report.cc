#include "nodes/service/salvage/report.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/hex.h"
#include "nodes/raft/membership.h"
#include "nodes/service/directory/layout.h"

namespace plumbline::salvage {
namespace {

constexpr std::size_t kValueColumn = 16;

std::string line_of(const std::string& name, const std::string& value) {
  std::string line = name + ":";
  line.resize(kValueColumn, ' ');
  return line + value + "\n";
}

std::string known(std::uint64_t number) { return number == 0 ? "unknown" : std::to_string(number); }

std::string text_of(const raft::Configuration& members) {
  std::string text;
  for (const raft::Seat& seat : members.seats) {
    text += (text.empty() ? "replica " : ", replica ") + known(seat.id.value) + " on node " +
            known(seat.node.value);
    if (raft::find_learner(members, seat.id) != nullptr) text += " (learner)";
  }
  return text.empty() ? "unknown" : text;
}

}  // namespace

Report::Report(const directory::Contents& contents) {
  const directory::Owner& owner = contents.owner();
  add_line("kind", owner.store.empty() ? directory::kKindsWithoutFolder : owner.store);
  add_line("node", known(owner.node.value));
  add_line("cluster", known(owner.cluster));
  if (!contents.identity) {
    const Error& why = contents.identity.error();
    add_damage(why.code == Errc::kCorrupt
                   ? why.sentence()
                   : "IDENTITY is missing or empty; the next start writes it again");
  }
  if (contents.is_being_recovered)
    add_damage("a recovery was interrupted; run `plumbd recover` again");
}

void Report::add_line(const std::string& name, const std::string& value) {
  lines_ += line_of(name, value);
}

void Report::add_group(const GroupSurvey& group, bool knows_end) {
  const std::string at_least = knows_end ? "" : " or later";
  add_line("replica", known(group.replica.value));
  add_line("members", text_of(group.members()));
  add_line("last term", std::to_string(group.end_term.value) + at_least);
  add_line("last index", std::to_string(group.end.value) + at_least);
  add_line("applied index", std::to_string(group.state().value));
  add_line("readable index", std::to_string(group.reach().value));
}

void Report::add(const Survey& survey) {
  const GroupSurvey& main = survey.groups.at(kMainGroup);
  const raft::GroupIdentity identity = main.log.origin.identity;
  add_line("identity", identity ? hex16(identity.value) : "unknown");
  add_line("protocol", std::to_string(main.members().protocol));
  for (const auto& [id, group] : survey.groups) {
    if (!group.name.empty()) lines_ += "\n" + line_of("group", group.name);
    add_group(group, survey.knows_end);
  }
  if (!main.name.empty()) lines_ += "\n";
  for (const std::string& name : survey.lacking) add_line("no replica of", name);
  for (const std::string& name : survey.aside) add_line("set aside", "store/aside/" + name);
  if (survey.has_forgotten) add_damage("other members have seen a later state of this directory");
  for (const std::string& damage : survey.damages) add_damage(damage);
}

std::string Report::text() const {
  std::string text = lines_;
  for (const std::string& damage : damages_) text += line_of("damage", damage);
  return damages_.empty() ? text + line_of("damage", "none") : text;
}

}  // namespace plumbline::salvage
