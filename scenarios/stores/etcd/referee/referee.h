#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "scenarios/stores/etcd/referee/log_judge.h"
#include "scenarios/stores/etcd/referee/token_model.h"

namespace plumbline::scenarios::referee {

// Only the services Lock and Election change the keys with this prefix.
inline constexpr char kQueueKeys[] = "~q";

// What the judged calls (call.h) of one simulated run share: the ledger, how far each member has
// come, and the tokens that clients may use.
class Referee {
 public:
  struct Options {
    Drift drift;
    Duration token_ttl;
    bool has_operator_key = false;  // otherwise tokens are simple
  };
  struct Member {
    Index applied = 0;  // it decides by no earlier state
    TrueTime went_back_at;
    TrueTime started_at;
    std::optional<TrueTime> foreign_at;  // its last event on the disk of another store
    bool has_second_protocol = false;
    Term leads_in;  // zero: it does not act as a leader
    // The extremes of its time of day minus the true time.
    Duration ahead_min{INT64_MAX / 2};
    Duration ahead_max;
  };
  // Receives each revision that changes refereed keys.
  using Mirror = std::function<void(const LogJudge::Changes&)>;

  // The recorder gets all objections. REQUIRES: it outlives this.
  Referee(Recorder& recorder, const Options& options, Mirror mirror);
  // Of the run with this recorder; nullptr if it has none.
  static Referee* of(Recorder& recorder);

  // -- For the cluster. Clients only read members.
  LogJudge& log() { return log_; }
  Member& member(NodeId node) { return members_[node]; }

  // -- For clients.
  const Ledger& ledger() const { return ledger_; }
  const AccountModel& accounts() const { return ledger_.accounts_at(ledger_.last); }
  // Valid until the accounts are disabled, and empty while they are.
  const std::string& root_token();
  // Mostly that of a present user. Otherwise a token that is old, flawed or empty.
  std::string draw_token(std::uint64_t bits);
  // All that members have issued, the oldest first.
  const std::vector<std::string>& issued() const { return issued_; }
  // Empty if the token names none.
  std::string user_of(const std::string& token);

 private:
  friend class Call;

  // Each use of a simple token extends its life at that member.
  struct Uses {
    int unanswered = 0;
    TrueTime may_last_until;
    std::optional<TrueTime> last_accepted;  // when that call began
  };
  struct Token {
    std::optional<Claims> claims;
    std::map<Bytes, bool> signed_with;
    std::map<NodeId, Uses> uses;
  };
  // A call that may still delete a key of a queue: the key, and its create revision or one of
  // these two values.
  using Removal = std::pair<Bytes, std::int64_t>;
  static constexpr std::int64_t kByUnlock = -1;
  static constexpr std::int64_t kByWaiter = -2;

  Token& token(const std::string& text);
  bool is_genuine(const std::string& text, const AccountModel& accounts);
  bool is_password(const std::string& password, const Bytes& hash);
  void judge_queue_key(const pb::KeyValue& kv);

  Recorder& recorder_;
  Options options_;
  Ledger ledger_;
  LogJudge log_;
  std::map<NodeId, Member> members_;
  std::map<std::string, Token> tokens_;
  std::vector<std::string> issued_;
  std::map<Bytes, std::string> root_tokens_;  // by the key of the accounts
  std::map<Bytes, std::string> passwords_;    // by their hashes
  std::set<std::int64_t> renewed_;            // the leases for which a keep-alive was sent
  std::multiset<Removal> removals_;
};

}  // namespace plumbline::scenarios::referee
