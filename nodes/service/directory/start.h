#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "nodes/service/directory/identity.h"
#include "nodes/world/disk.h"

// The decisions of a start: whose directory this is, whether it is new, and whether it is complete.
// These functions only read, and block the thread for the disk.
namespace plumbline::directory {

// In the store: the log that `plumbd recover` has written, until it has replaced the old one.
inline constexpr const char* kRecoveredLog = "log-recovered";
// An empty folder, while `plumbd recover` changes a state that the old log no longer fits.
inline constexpr const char* kRecoveringState = "state-recovering";

// The node and cluster that the log in this folder names (nodes/log/owner.h).
using ReadLogOwner = std::optional<std::pair<NodeId, std::uint64_t>> (*)(Disk&, const std::string&);

struct Place {
  Disk& disk;        // has the identity
  Disk* store;       // has the node's data; null if its folder is missing
  std::string name;  // of the directory, for messages
  ReadLogOwner read_log_owner = nullptr;
  bool is_free_without_data = false;  // an identity alone then binds it to no owner
};

struct Contents {
  // Errors: kNotFound if the file is missing or empty; kCorrupt.
  Result<Identity> identity = Errc::kNotFound;
  std::optional<Identity> spare;
  bool has_data = false;
  bool is_being_recovered = false;
  // What the data itself shows, if neither file is readable. Unknown fields are zero or empty. The
  // files of a map and of a discovery look alike, so their kind is unknown.
  Owner of_data = {.store = ""};
  bool has_log = false;
  bool is_unfinished = false;  // set by the host of a member: startup::is_unfinished()

  // By the best of these three sources.
  const Owner& owner() const { return identity ? identity->owner : spare ? spare->owner : of_data; }
};

// Whether a name in the store is that of a node's data.
bool is_data(const std::string& name);

// Errors: those of the disk; kInvalid for an identity of a later version.
Result<Contents> read_contents(const Place& place);

struct Start {
  Identity identity;    // the caller makes it durable before the node runs
  std::string warning;  // the rest of a sentence that begins with the node; mostly empty
};

// `wanted` is what the node's options say. With `accepts_later_replica`, the node becomes the
// directory's replica if that has a higher number. Errors, each a line for the operator: kInvalid
// for another owner or an unfinished recovery; kCorrupt; those of read_contents().
Result<Start> decide_start(const Place& place, const Owner& wanted, bool accepts_later_replica);

}  // namespace plumbline::directory
