#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"
#include "nodes/controller/namespaces/entry.h"
#include "nodes/service/access/rights.h"

namespace plumbline::namespaces {

// The address at which each member serves clients, as host:port.
using Addresses = std::map<ReplicaId, std::string>;

// What the event loop knows of the tables without reading them. Times are those of the log's clock
// (nodes/service/lease/log_clock.h).
struct Summary {
  Revision revision;
  Revision forgotten;  // the history has all changes after this revision
  Duration clock;
  std::optional<Duration> next_expiry;    // no key expires earlier
  std::optional<Duration> oldest_change;  // in the history
  std::shared_ptr<const access::Rights> rights = std::make_shared<access::Rights>();
  std::shared_ptr<const Addresses> addresses = std::make_shared<Addresses>();

  void note_expiry(Duration at) {
    if (!next_expiry || at < *next_expiry) next_expiry = at;
  }
};

// The effects of a batch of commands.
struct Changes {
  std::vector<Commit> commits;  // in the order of revisions
  Summary summary;              // after them
};

// Follows the state of one member, for example to send it to streams. Called on the event loop;
// must not suspend.
class Follower {
 public:
  virtual ~Follower() = default;
  // The member has this state from now on: at a start, and when a leader's snapshot has replaced an
  // older state. What was committed in between is not announced.
  virtual void begin(const Summary& summary) = 0;
  // The next batch. Readers of this member see it already.
  virtual void follow(const Changes& changes) = 0;
};

}  // namespace plumbline::namespaces
