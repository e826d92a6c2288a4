#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "nodes/controller/namespaces/command.h"

namespace plumbline::scenarios::api {

// The index of an entry of the log. It stands for the state after that entry.
using Index = std::size_t;
using Tokens = std::map<std::string, access::Token>;

// One key after one commit.
struct Version {
  std::string space;
  std::string key;
  std::optional<namespaces::Value> value;  // none: deleted
  Duration ttl = {};
  Duration expires_at = {};
  Revision revision = {};
  std::int64_t time = 0;
  // Of its row in the history.
  Duration clock = {};
  std::uint64_t history_bytes = 0;
  Index forgotten_at = std::numeric_limits<Index>::max();
  const Version* next = nullptr;
};

struct Answer {
  int status = 200;  // of HTTP
  Revision revision = {};
  std::string sum = {};  // of an increment
};

struct State {
  Revision revision;
  Revision forgotten;
  Duration clock;
  std::optional<Duration> next_expiry;
  std::shared_ptr<const Tokens> tokens = std::make_shared<Tokens>();

  const access::Token* find_token(const Bytes& digest) const;
};

// An empty `space` stands for all.
bool allows(const access::Token& token, access::Right right, const std::string& space);

// A reference implementation of docs/stores/controller.md. It executes the committed log, and keeps
// every state that there has been. It shares only the types of commands with the store.
class Model {
 public:
  // Both begin after entry 1.
  Model() : states_(2) {}
  // A store that was restored at revision `base`, from a backup of `old` at `index`.
  Model(const Model& old, Index index, Revision base);
  Model(Model&&) = default;

  // The next entry of the log.
  Answer execute(const namespaces::Command& command);
  void skip() { states_.push_back(states_.back()); }

  Index last() const { return states_.size() - 1; }
  const State& at(Index index) const { return states_.at(index); }
  const State& now() const { return states_.back(); }
  std::uint64_t history_bytes() const { return history_bytes_; }

  // The last version up to a revision, which may be a delete. Null if there is none.
  const Version* last_version(const std::string& space, const std::string& key, Revision at) const;
  // Null if the key was absent.
  const Version* find(const std::string& space, const std::string& key, Revision at) const;
  // Whether the store can read the result of find() in the state `index`.
  bool knows(Index index, const Version* found, Revision at) const;
  // In the order of names. An empty `space` stands for all.
  std::vector<const Version*> list(const std::string& space, Revision at) const;
  // In the order of commits, and then of keys.
  std::vector<const Version*> changes(const std::string& space, Revision after,
                                      Revision until) const;
  Revision last_change(const std::string& space, Revision at) const;
  // All that have ever had a key.
  std::vector<std::string> spaces() const;

 private:
  using Updates = std::map<std::string, Version>;
  struct Session {
    Bytes caller;
    std::uint64_t nonce = 0;
    Index used = 0;
    Sequence first{1};
    std::map<Sequence, Answer> answers = {};
  };

  Answer answer(int status) const { return {status, now().revision}; }
  Answer dispatch(const namespaces::Command& command);
  bool is_allowed(const namespaces::Command& command) const;
  void open_session(const namespaces::Command& command);
  Answer write_once(const namespaces::Command& command);
  Answer write(const namespaces::Command& command);
  int plan(const namespaces::Item& item, Version& update) const;
  void commit(Updates updates, std::int64_t time);
  Version& add(Version version);
  int change_token(const namespaces::Command& command);
  void expire(std::int64_t time);
  void forget(const namespaces::Tick& tick);

  std::deque<State> states_;
  Revision base_;
  std::deque<Version> versions_;
  std::map<std::string, std::map<std::string, std::vector<Version*>>> spaces_;
  std::set<std::tuple<Duration, std::string, std::string>> expiries_;
  std::size_t forgotten_ = 0;  // the number of versions whose rows the history has dropped
  std::uint64_t history_bytes_ = 0;
  std::map<SessionId, Session> sessions_;
};

}  // namespace plumbline::scenarios::api
