#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/key_range.h"
#include "nodes/controller/namespaces/entry.h"
#include "nodes/controller/namespaces/rows.h"
#include "nodes/storage/sqlite.h"

namespace plumbline::namespaces {

// How far the tables are.
struct Position {
  LogIndex applied;  // the last entry of the log that counts
  Revision revision;
  std::uint64_t digest = 0;  // of all commands and answers

  friend bool operator==(const Position&, const Position&) = default;
};

// A page is full when it has reached one of these. REQUIRES: both are positive.
struct PageSize {
  std::size_t bytes = 0;
  std::size_t items = std::numeric_limits<std::size_t>::max();
};

// A part of a long result. The work for it is bounded, so it may be empty and yet not the last.
template <class Item, class Cursor>
struct Page {
  std::vector<Item> items;
  std::optional<Cursor> next;  // none: this is the last page
};

struct Listing {
  std::string space;
  std::string prefix;
  std::string after;  // a key, or Page::next
  Revision at;
  bool values = true;  // otherwise only the keys of entries count
};

// One key after one commit.
struct Change {
  std::string space;
  Write write;
  Revision revision;
  std::int64_t time = 0;  // seconds since 1970
};

struct Replay {
  std::string space;  // empty: all
  watch::Position from;
  Revision until;            // the last one
  bool latest_only = false;  // of the changes of each key
};

struct Usage {
  std::string space;
  std::int64_t keys = 0;
  std::int64_t bytes = 0;  // of keys and values
  std::int64_t stored_bytes = 0;
  Revision revision;  // the namespace has not changed after it
};

// A key at an earlier revision.
struct Past {
  bool is_known = false;
  std::optional<Entry> entry;
};

// Reads the namespaces and their history from SQLite (FORMAT.md). Names are compared as bytes.
// REQUIRES: the database does not change while this exists.
//
// When the database fails, functions find nothing, and the status of the database has the reason.
class Tables {
 public:
  explicit Tables(storage::Sqlite& database);
  // For the writer, whose transaction has not saved these numbers yet.
  Tables(storage::Sqlite& database, Revision revision, Revision forgotten, ChangeIds ids)
      : database_(database), position_{.revision = revision}, forgotten_(forgotten), ids_(ids) {}

  const Position& position() const { return position_; }
  Revision revision() const { return position_.revision; }
  // The whole state of this revision, and all changes after it, can be read.
  bool knows(Revision at) const { return forgotten_ <= at && at <= revision(); }

  std::optional<Entry> find(std::string_view space, std::string_view key) const;
  Past find_at(std::string_view space, std::string_view key, Revision at) const;
  // In the order of keys. REQUIRES: knows(listing.at).
  Page<Entry, std::string> list(const Listing& listing, PageSize size) const;
  // Of the present keys from `keys.key` up to `keys.end`: their number; `limit` after the first
  // `skip`.
  std::uint64_t count(std::string_view space, const KeyRange& keys) const;
  std::vector<std::string> names(std::string_view space, const KeyRange& keys, std::uint64_t skip,
                                 std::uint64_t limit) const;
  // The versions of a key up to revision `at`, newest first.
  Page<Change, Revision> versions(const std::string& space, const std::string& key, Revision at,
                                  PageSize size) const;
  // In their order. REQUIRES: knows() the revision before the first one, and the last one.
  Page<Change, watch::Position> changes(const Replay& replay, PageSize size) const;
  // Also true if that is not known.
  bool has_changed(const std::string& space, const KeyRange& keys, Revision since) const;

  Usage usage(const std::string& space) const;
  // In the order of names. Those without keys stay as long as their history.
  Page<Usage, std::string> spaces(const std::string& after, PageSize size) const;
  // Of all keys.
  std::optional<Duration> next_expiry() const;

 private:
  std::set<std::string> next_keys(const Listing& listing, const std::string& after,
                                  bool is_past) const;
  // The period of the history in which the changes from this id on begin.
  std::int64_t period_from(std::int64_t id) const;
  // The id of the key's first change after `since` up to `until`; 0 if there is none.
  std::int64_t find_next_change(std::string_view space, std::string_view key, Revision since,
                                Revision until) const;
  // Without its value. Its revision is zero if the history has no change up to `at`.
  Change find_last_change(const std::string& space, const std::string& key, Revision at) const;
  bool is_replaced(const Change& change, Revision until) const;

  storage::Sqlite& database_;
  Position position_;
  Revision forgotten_;
  ChangeIds ids_;
};

}  // namespace plumbline::namespaces
