#include "nodes/service/salvage/report.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/hex.h"
#include "nodes/raft/membership.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/storage.h"
#include "nodes/service/salvage/engines.h"

namespace plumbline::salvage {
namespace {

constexpr std::size_t kValueColumn = 16;
constexpr std::size_t kRingPageBytes = 1 << 20;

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
  add_line("kind", owner.store.empty() ? "map or discovery" : owner.store);
  add_line("node", known(owner.node.value));
  add_line("cluster", known(owner.cluster));
  if (!contents.identity) {
    const Error& why = contents.identity.error();
    add_damage(why.code == Errc::kCorrupt
                   ? why.detail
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

Status Report::read_ring(Yield& yield, World& world) {
  const auto storage = ring::make_disk_storage(world);
  const Status opened = storage->open(yield);
  if (!storage->abandoned().empty()) add_line("set aside", storage->abandoned());
  const auto stored = opened ? storage->read(yield, ring::kStateRow) : opened.error();
  if (!stored) return stored.error();
  if (const std::optional<Bytes>& bytes = *stored) {
    const auto state = ring::decode_state(*bytes);
    if (!state)
      return Error{Errc::kInvalid,
                   "the data was written by another version of the program; use that version"};
    const hash_ring::Record& record = state->view.record;
    std::string members;
    for (const NodeId node : record.nodes())
      members += (members.empty() ? "node " : ", node ") + known(node.value);
    add_line("identity", record.identity != 0 ? hex16(record.identity) : "unknown");
    add_line("protocol", std::to_string(record.protocol));
    add_line("members", members);
    add_line("settings", describe(record.settings));
    add_line("epoch", std::to_string(record.epoch));
    add_line("whole", state->whole ? "yes" : "no, it waits to be refilled");
  }
  std::uint64_t copies = 0;
  for (Bytes from = ring::kCopiesBegin; from != ring::kHintsEnd;) {
    const auto page = storage->scan(yield, from, ring::kHintsEnd, kRingPageBytes);
    if (!page) return page.error();
    for (const ring::Row& row : page->rows) copies += row.name < ring::kCopiesEnd ? 1 : 0;
    from = page->until;
  }
  add_line("copies", std::to_string(copies));
  return {};
}

Status Report::add_ring(Yield& yield, World& world) {
  Status read = read_ring(yield, world);
  if (read || read.error().code != Errc::kCorrupt) return read;
  add_damage(without_advice(read.error()));
  return {};
}

std::string Report::text() const {
  std::string text = lines_;
  for (const std::string& damage : damages_) text += line_of("damage", damage);
  return damages_.empty() ? text + line_of("damage", "none") : text;
}

}  // namespace plumbline::salvage
