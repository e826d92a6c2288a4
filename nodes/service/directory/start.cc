#include "nodes/service/directory/start.h"

#include <cstddef>
#include <vector>

#include "nodes/base/advice.h"
#include "nodes/fiber/fiber.h"
#include "nodes/service/directory/layout.h"

namespace plumbline::directory {
namespace {

constexpr std::size_t kIdentityBytesMax = 256;

Result<Identity> read_identity(const Place& place, const char* name) {
  const auto file = place.disk.open(Yield::never(), name, OpenMode::kRead);
  std::string text(kIdentityBytesMax, '\0');
  const Result<std::size_t> got = file ? (*file)->read(Yield::never(), 0, text) : file.error();
  if (!got) {
    const Error& why = got.error();
    return Error{why.code, "data directory " + place.name + ": " + why.detail, why.by_system};
  }
  if (*got == 0) return Errc::kNotFound;
  text.resize(*got);
  return decode_identity(text, place.name + "/" + name);
}

Owner owner_of_data(const Place& place, const std::vector<std::string>& names) {
  Owner owner{.store = ""};
  std::string log = "log";
  for (const std::string& name : names) {
    const Layout* const layout = layout_with_folder(name);
    if (layout == nullptr) continue;
    owner.store = layout->store;
    if (!layout->log_folder_prefix.empty()) log = name + "/log";
  }
  if (place.read_log_owner == nullptr) return owner;
  if (const auto named = place.read_log_owner(*place.store, log)) {
    owner.node = named->first;
    owner.cluster = named->second;
  }
  return owner;
}

// The options supply only what the data does not show.
Owner completed(Owner shown, const Owner& wanted) {
  const bool has_other_files = !layout_of(wanted.store).log_folder_prefix.empty() && shown.node;
  if (shown.store.empty()) shown.store = has_other_files ? Owner().store : wanted.store;
  if (!shown.node) shown.node = wanted.node;
  if (shown.cluster == 0) shown.cluster = wanted.cluster;
  return shown;
}

Status check_owner(const std::string& name, const Owner& found, const Owner& wanted) {
  const auto belongs_to = [&](const std::string& what, std::uint64_t own, std::uint64_t other,
                              const std::string& advice = "") {
    return Error{Errc::kInvalid, "data directory " + name + " belongs to " + what + " " +
                                     std::to_string(own) + ", not to " + what + " " +
                                     std::to_string(other) + advice};
  };
  if (found.store != wanted.store) {
    const std::string how = layout_of(found.store).is_kind_of_replica
                                ? "--store " + found.store + " as `plumbd replica`"
                                : "`" + command_for(found.store) + "`";
    return Error{Errc::kInvalid, "data directory " + name + " has a store of the kind " +
                                     found.store + "; start it with " + how +
                                     ", or name an empty directory"};
  }
  if (found.node != wanted.node) return belongs_to("node", found.node.value, wanted.node.value);
  if (found.cluster != wanted.cluster) return belongs_to("cluster", found.cluster, wanted.cluster);
  if (!found.replica || found.replica == wanted.replica) return {};
  return belongs_to("replica", found.replica.value, wanted.replica.value,
                    ": start it with --replica " + std::to_string(found.replica.value) +
                        " as before; a new replica needs an empty directory");
}

// Of the last start. The spare file is one start behind.
Identity last_identity(const Contents& found, const Owner& wanted) {
  if (found.identity) return *found.identity;
  if (found.spare) return {found.spare->owner, found.spare->incarnation.next()};
  return {completed(found.of_data, wanted), Incarnation(1)};
}

}  // namespace

// An operator may have mounted a volume at the store or at its cache before the first start. The
// file `origin` is the first that a store writes, and counts only when it has that name.
bool is_data(const std::string& name) {
  return name != "lost+found" && name != "cache" && name != "origin.new" &&
         !name.starts_with(kIdentityFile);
}

Result<Contents> read_contents(const Place& place) {
  Contents found;
  found.identity = read_identity(place, kIdentityFile);
  if (!found.identity) {
    const Error& why = found.identity.error();
    if (why.code != Errc::kNotFound && why.code != Errc::kCorrupt) return why;
    if (const auto spare = read_identity(place, kSpareIdentityFile)) found.spare = *spare;
  }
  if (place.store == nullptr) return found;
  const auto names = place.store->list(Yield::never(), "");
  if (!names) return names.error();
  for (const std::string& name : *names) {
    found.has_data = found.has_data || is_data(name);
    found.has_log = found.has_log || name == "log";
    if (name == kRecoveredLog || name == kRecoveringState) found.is_being_recovered = true;
  }
  if (!found.identity && !found.spare) found.of_data = owner_of_data(place, *names);
  return found;
}

Result<Start> decide_start(const Place& place, const Owner& wanted, bool accepts_later_replica) {
  const Result<Contents> found = read_contents(place);
  if (!found) return found.error();
  const bool is_damaged = !found->identity && found->identity.error().code == Errc::kCorrupt;
  if (is_damaged) return found->identity.error();
  // A missing file means a new directory only if no other file says otherwise.
  if ((!found->identity || place.is_free_without_data) && !found->has_data)
    return Start{{wanted, Incarnation(1)}, ""};
  const Identity last = last_identity(*found, wanted);
  Owner owner = wanted;
  if (accepts_later_replica && last.owner.replica > owner.replica)
    owner.replica = last.owner.replica;
  if (const Status same = check_owner(place.name, last.owner, owner); !same) return same.error();
  if (found->is_being_recovered) {
    return Error{.code = Errc::kInvalid,
                 .detail = "the recovery of data directory " + place.name + " was interrupted",
                 .advice = AdviceAction::kRepeatRecovery};
  }
  Start start{{owner, last.incarnation.next()}, ""};
  if (!found->identity) {
    start.warning = "has found data, but " + place.name + "/" + kIdentityFile +
                    " was missing or empty; it has written the file again";
  }
  return start;
}

}  // namespace plumbline::directory
