#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"

namespace plumbline::two_phase {

// Of the rows in an answer. Clients of gRPC refuse more than 4 MiB, with a status that would mean
// that nothing was done.
inline constexpr std::size_t kAnswerBytesMax = 3 << 20;
mkv::Reply refuse_long_answer();
// Adds the values of a vote to `bytes`, which has those of the earlier votes. Once these exceed the
// limit, the coordinator will refuse the transaction, so further values are emptied.
void drop_excess_results(mkv::Reply& vote, std::size_t& bytes);

// Takes one transaction through two-phase commit, in rounds of calls. Votes and decision are in the
// logs of the groups, so a coordinator may vanish at any time: participants then resume its work.
//
// For example, a transaction puts "a" in group 1 and "z" in group 2. They vote yes with the etags
// 40 and 45, so group 1 logs a commit with 45. If the coordinator now crashes, group 2 proposes an
// abort to group 1, receives that commit as the answer, and writes "z". After a crash before the
// decision, the abort would have won, and neither key would change.
//
// Calls go by key, because locks and decisions move with splits and merges. The sender must not
// repeat a PREPARE that may have taken effect.
class Coordinator {
 public:
  using GroupOf = std::function<GroupId(BytesView key)>;  // may be out of date

  // The key of the first operation is the primary one, and `round` is that of its ledger.
  // REQUIRES: there is an operation, and `id` was never used.
  Coordinator(Bytes id, std::uint64_t round, mkv::Command request);
  // Resumes an entry of a ledger. A transaction without a decision is aborted.
  explicit Coordinator(mkv::Transaction entry);

  // The next round. REQUIRES: not done().
  std::vector<mkv::Call> calls(const GroupOf& group_of);
  // One reply for each call.
  void take(const std::vector<mkv::Reply>& replies);

  // For the client, as soon as it is known.
  const std::optional<mkv::Reply>& answer() const { return answer_; }
  bool done() const { return phase_ == Phase::kDone; }
  // Differs for coordinators of one transaction that will behave differently.
  std::uint64_t hash() const;

 private:
  enum class Phase : std::uint8_t { kPrepare, kDecide, kFinish, kForget, kDone };

  mkv::Call make_call(mkv::Command::Kind kind, const Bytes& key) const;
  void count_votes(const std::vector<mkv::Reply>& votes);
  void take_decision(const mkv::Reply& reply);

  Phase phase_ = Phase::kPrepare;
  mkv::Transaction txn_;  // without keys and writes
  mkv::Command request_;
  std::vector<std::size_t> voters_;  // for each operation, the call that has it
  std::set<Bytes> locked_;           // keys that may still be locked
  bool has_all_keys_ = true;
  bool may_have_committed_ = false;
  mkv::Reply results_;
  std::optional<mkv::Reply> answer_;
};

}  // namespace plumbline::two_phase
