#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/controller/cache/change.h"
#include "nodes/controller/cache/table.h"

namespace plumbline::cache {

// What a client may read at one moment: the namespace at revision(), and later writes of this
// client that were acknowledged. Copies are cheap, like those of a Table.
class View {
 public:
  // False until the first state is complete.
  bool loaded() const { return loaded_; }
  Revision revision() const { return revision_; }
  // nullptr if the key is absent.
  const Change* find(std::string_view key) const;
  // The key with the revision of its last change. An absent key has the revision at which it was
  // known to be absent.
  Change read(const std::string& key) const;
  // All keys that exist, in their order.
  std::vector<Change> read_all() const;

 private:
  friend class Cache;

  bool loaded_ = false;
  Revision revision_;
  Table state_;
  Table own_;  // acknowledged writes after `revision_`
};

// Keeps the view of one namespace up to date.
//
//  1. A client that has read one change of another client also sees all changes before it.
//  2. Changes are announced when the stream has them, in the order of their revisions, each once.
//  3. A change that arrives late or twice has no effect: the higher revision wins.
//
// Life cycle: the shell reads an event stream and passes each event on. When the stream breaks, it
// calls interrupt(), and continues with a stream that resumes after the revision of the view.
class Cache {
 public:
  Cache() = default;
  explicit Cache(View view) : view_(std::move(view)) {}

  const View& view() const { return view_; }

  // -- Events of the stream.

  // The whole state follows. It replaces the present one when it is complete.
  void begin_state();
  // One key of the state, or one change.
  void receive(Change change);
  // All up to this revision has arrived. Returns what has changed, in the order of the revisions.
  std::vector<Update> complete(Revision revision);
  // The stream has ended. What was not complete will arrive again.
  void interrupt();

  // -- Answers to this client.

  void wrote(Change change);

 private:
  std::vector<Update> replace_state(Table next, Revision revision);
  std::vector<Update> apply_changes();

  View view_;
  std::optional<Table> next_;                 // the state that is arriving
  std::map<std::string, Change> incomplete_;  // by key, the last change after the view
};

}  // namespace plumbline::cache
