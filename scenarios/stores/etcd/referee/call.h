#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "network/http2/status.h"
#include "scenarios/stores/etcd/referee/referee.h"

namespace plumbline::scenarios::referee {

// Judges one call of any method at one member. Create it before the call begins, and report each
// request before it leaves. An answer is right if a state during the call explains it.
class Call {
 public:
  // `path` is the full name of the method.
  Call(Referee& referee, NodeId server, const std::string& path, std::string token);

  void sent(BytesView request);
  void received(BytesView response);
  void ended(const http2::GrpcStatus& status);

 private:
  // What held when the call began, or when a request left.
  struct Start {
    TrueTime at;
    Index committed = 0;
    Index applied = 0;  // by the member
  };
  // A request about a lease, or for a watch.
  struct Asked {
    Start start;
    std::int64_t lease = 0;
    TrueTime promised_until = {};
    KeyRange keys = {};
  };
  using Holds = std::function<bool(Index)>;

  // call.cc
  Start start_now() const;
  Window since(const Start& start) const { return {start.committed, ledger_.last}; }
  Window at_member_since(const Start& start) const;
  void judge(const std::string& error, BytesView response);
  // Objects unless `holds` is true of a state in the window. `what` continues "the call ...".
  void expect(const char* property, Window window, const std::string& what, const Holds& holds);
  void object(const char* property, const std::string& what);

  // call_rights.cc
  void judge_rights(Ruling seen, BytesView response);
  void expect_ruling(Ruling seen, const Needs& needs, Window window);
  bool may_be_ruled(Ruling seen, const Needs& needs, Window window);
  bool may_token_be_live() const;
  bool may_token_be_dead() const;
  bool has_key_changed() const;
  void begin_use();
  void note_use(Ruling seen);
  void judge_watch(const pb::WatchResponse& response);

  // call_accounts.cc
  void judge_accounts(const std::string& error, BytesView response);
  bool is_own_change(const Ledger::AccountChange& change);
  void judge_sign_in(const std::string& error, const std::string& token);

  // call_leases.cc
  void judge_leases(const std::string& error, BytesView response);
  void judge_grant(const std::string& error, const pb::LeaseGrantResponse& response);
  void judge_keep_alive(const pb::LeaseKeepAliveResponse& response);
  void judge_time_to_live(const pb::LeaseTimeToLiveResponse& response);

  // call_queues.cc
  std::optional<Referee::Removal> removal() const;
  void judge_queue(const std::string& error, BytesView response);
  void judge_turn(const std::string& error, BytesView response);
  void judge_proclaim(const std::string& error, BytesView response);
  void judge_leader(const std::string& error, BytesView response);

  Referee& referee_;
  Ledger& ledger_;
  const Drift drift_;
  const NodeId server_;
  const Referee::Member& member_;
  const std::string method_;
  const std::string token_;
  const std::optional<Claims> claims_;
  Referee::Uses& uses_;
  const std::optional<TrueTime> accepted_before_;  // Uses::last_accepted at the beginning
  const Start start_;
  const bool is_checked_again_;  // the member had the second protocol
  Bytes request_;                // the last one
  bool is_answered_ = false;
  int open_uses_ = 0;                      // the part of this call in Uses::unanswered
  std::deque<Asked> asked_;                // and not answered yet
  std::map<std::int64_t, Asked> watches_;  // by their ids
  std::optional<pb::KeyValue> leader_;     // that Observe has reported last
};

}  // namespace plumbline::scenarios::referee
