#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/subjects/script/leaders.h"
#include "scenarios/subjects/script/real_commands.h"
#include "scenarios/subjects/script/server_file.h"
#include "scenarios/system/group_observer.h"

namespace plumbline::harness {

struct OwnCalls;

// OTHER_MEMBERS, JOINS and NODE_RESTARTS, as NAME=VALUE.
std::vector<std::string> member_variables(const std::vector<scenarios::Server>& members,
                                          NodeId node, bool joins = false,
                                          std::size_t restarts = 0);

// Which of ready() and leader() are to be called for a node.
struct Questions {
  bool ready = false;
  bool leader = false;

  bool any() const { return ready || leader; }
};

// Runs the functions of a script that belong beside the clients: ready, leader, setup_cluster, and
// those that change the members. The last output of each is in `folder`, as n1.ready for example.
class ScriptObserver final : public scenarios::GroupObserver {
 public:
  // While an answer is needed, it is renewed at least so often.
  static constexpr Duration kAnswerHoldsFor = seconds(5);

  ScriptObserver(World& world, ServerFile file, const std::vector<scenarios::Server>& servers,
                 std::string folder);

  // Comes before its tasks run.
  void use(std::shared_ptr<Commands> commands) { commands_ = std::move(commands); }
  // Where each call is costly: a node gets the `needed` questions, and both once in each interval.
  void ask_when(std::function<Questions(NodeId)> needed) { needed_ = std::move(needed); }
  // With zero, it gets only the former.
  void set_poll_interval(Duration interval) { poll_interval_ = interval; }
  bool polls() const { return poll_interval_.ns > 0; }
  // For a run that does not poll; call it at each step. From now on, is_still_ready() needs an
  // answer from `calm` on, which was not old when `is_read` last began to hold.
  void expire_answers(TrueTime calm, bool is_read);
  // Starts the script's generator.
  std::shared_ptr<OwnCalls> generate(const scenarios::WorkloadSpec& workload, std::uint64_t seed);
  // The script's check, with the commands of own_check.h for that folder.
  ChildOptions check_command(const scenarios::WorkloadSpec& workload, std::uint64_t seed,
                             const std::string& call, const std::string& folder) const;

  // Its member_variables().
  std::vector<std::string> variables_of(NodeId node) const;

  // Each service has the version that runs in this run.
  const ServerFile& file() const { return file_; }
  void change_version(NodeId node) { file_.change_version(node); }
  Lifecycles& lifecycles() { return lifecycles_; }
  // A function that cannot work, with its output.
  const std::optional<std::string>& mistake() const { return mistake_; }
  // Why has_recovered() is false, with the output of the function that fails.
  std::string explain_wait() const;
  // The first one that has started and is not ready; otherwise node 1.
  NodeId late_node() const;
  bool is_ready(NodeId node) const { return seen_.at(node).is_ready; }
  // Whether a call of ready() has succeeded that began at that time or later.
  bool is_ready_since(NodeId node, TrueTime time) const {
    return is_ready(node) && seen_.at(node).asked >= time;
  }
  bool is_still_ready(NodeId node) const { return is_ready_since(node, expired_before_); }
  // Since its start, or since setup_cluster().
  bool was_ready(NodeId node) const { return seen_.at(node).was_ready; }
  // When the latest calls since then have begun; zero if there were none.
  TrueTime asked_ready(NodeId node) const { return seen_.at(node).asked; }
  TrueTime asked_leader(NodeId node) const { return seen_.at(node).asked_leader; }
  bool leads(NodeId node) const { return leaders_.leads(node); }
  const Leaders& leaders() const { return leaders_; }
  void count_failovers_anew() { leaders_.begin(); }
  // Of a node that is up: "leader", "ready", "not ready" or "removed".
  std::string role_of(NodeId node) const;
  void note_fault();
  // Whether another node has taken over since that fault, the latest, has begun.
  bool has_failed_over(const scenarios::Fault& fault) const;
  // What its process has answered no longer holds.
  void forget(NodeId node);
  void note_start(NodeId node);
  std::uint64_t restarts() const { return restarts_.size(); }
  std::size_t node_count() const { return servers_.size(); }
  // setup_cluster() runs, and has a limit of its own.
  bool is_setting_up() const { return is_setting_up_; }
  bool has_called_setup_cluster() const {
    return (is_setting_up_ || is_set_up_) && file_.defines("setup_cluster");
  }
  bool is_member(NodeId node) const { return !removed_.contains(node); }
  // A node may end by itself from the request to remove it until it is a ready member again.
  bool is_moving(NodeId node) const { return moving_.contains(node); }
  bool is_joining(NodeId node) const { return joining_.contains(node); }

  bool has_recovered() const override;
  std::optional<NodeId> leader() const override;
  std::string describe() const override;

  void attach(scenarios::Cluster& cluster, const scenarios::Scenario&) override {
    cluster_ = &cluster;
  }
  bool can(scenarios::FaultKind kind) const override { return file_.can_make(kind) == true; }
  bool is_in_service(NodeId node) const override { return is_member(node) || is_joining(node); }
  void note_wiped(NodeId) override {}

  scenarios::Members members() const override;
  // Repeats the function of the script until it succeeds.
  void ask(const scenarios::MemberWish& wish, scenarios::WishDone done) override;
  void renew(NodeId node) override;
  bool retire(NodeId node) override;
  // can() denies the faults that need these.
  void ask_to_lead(NodeId, scenarios::WishDone done) override {
    done(scenarios::WishFate::kRefused);
  }
  void insert_other_disk(NodeId) override {}
  void insert_own_disk(NodeId) override {}

 private:
  struct Seen {
    bool is_ready = false;
    TrueTime asked = {};
    std::uint64_t starts = 0;
    bool was_ready = false;  // since the last of them
    TrueTime asked_leader = {};
  };

  void observe(Yield& yield, NodeId node);
  bool asks_ready(Yield& yield, NodeId node);
  Questions await_next_round(Yield& yield, NodeId node, Instant& awaited_since);
  void set_up_cluster(Yield& yield);
  // Nothing if the function has not ended in time.
  std::optional<bool> run(Yield& yield, NodeId node, const std::string& function, Duration limit);
  bool succeeds(Yield& yield, NodeId node, const std::string& function, Duration limit) {
    return run(yield, node, function, limit) == true;
  }
  std::string failure_text(NodeId node, const std::string& function) const;
  void pause(Yield& yield, Duration time);

  World& world_;
  ServerFile file_;
  Lifecycles lifecycles_{file_.services()};
  const std::vector<scenarios::Server> servers_;
  const std::string folder_;
  const Instant began_;
  scenarios::Cluster* cluster_ = nullptr;
  std::shared_ptr<Commands> commands_ = real_commands();
  std::map<NodeId, Seen> seen_;
  std::function<Questions(NodeId)> needed_;
  Duration poll_interval_ = kAnswerHoldsFor;
  TrueTime expired_before_;
  TrueTime unread_at_;
  Leaders leaders_;
  std::optional<std::uint64_t> failovers_before_fault_;
  std::multiset<NodeId> restarts_;
  std::map<std::pair<NodeId, std::string>, std::string> outputs_;  // of each last failure
  std::set<std::string> have_succeeded_;
  bool is_setting_up_ = false;
  bool is_set_up_ = false;
  std::optional<std::string> mistake_;
  std::optional<std::pair<NodeId, std::string>> change_;  // that is under way
  std::set<NodeId> removed_;
  std::set<NodeId> moving_;
  std::set<NodeId> joining_;
  std::set<NodeId> renewed_;
};

}  // namespace plumbline::harness
