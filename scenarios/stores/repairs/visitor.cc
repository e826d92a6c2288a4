// The workload `visitor`: what the clients of a member get while that cannot follow the log, or
// while no member has space.

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "network/http1/client.h"
#include "scenarios/stores/repairs/lags.h"
#include "scenarios/stores/repairs/store_calls.h"
#include "scenarios/stores/repairs/workloads.h"

namespace plumbline::repairs {
namespace {

using scenarios::Fault;
using scenarios::FaultKind;

const trace::Probe kSentAway{"run.visitor_sent_away", trace::Probe::Need::kOptional};
const trace::Probe kReadWithoutSpace{"run.read_without_space", trace::Probe::Need::kOptional};

constexpr Duration kSendsAwayAfter = seconds(8);
constexpr Duration kVisitEvery = seconds(1);
constexpr Duration kAtOnce = seconds(1);
// Behind a longer queue, a member learns late that it lags, and its answers come late.
constexpr Duration kLinkBacklogMax = seconds(1);
// A connection, its settings and its request each wait in that queue.
constexpr std::int64_t kRoundTrips = 3;
constexpr Duration kSettlesWithoutSpaceIn = seconds(5);

// These faults slow a member down or take its space, but it still hears the others.
bool leaves_in_touch(const Fault& fault) {
  using enum FaultKind;
  const FaultKind kind = fault.kind;
  return kind == kNarrowLink || kind == kOtherProgram || kind == kDiskSlow || kind == kDiskFull ||
         kind == kAddMember;
}

class Visitor final : public Node {
 public:
  explicit Visitor(const scenarios::ClientContext& context) : context_(context) {
    context_.slot.done = true;  // it only accompanies the writers
    if (cluster_ == nullptr) {
      context_.recorder.object("workload-can-run", "this workload needs the simulator");
      return;
    }
    lags_.emplace(*cluster_);
    sample();
    Tasks& tasks = context_.world.tasks;
    for (const client::Server& server : context_.servers) {
      tasks.spawn("follow", [this, &server](Yield& yield) { follow(yield, server); });
      tasks.spawn("visit", [this, &server](Yield& yield) { visit(yield, server); });
    }
    tasks.spawn("read", [this](Yield& yield) { read_without_space(yield); });
  }

 private:
  Instant in(Duration time) const { return context_.world.clock.now() + time; }
  TrueTime ago(Duration time) const { return TrueTime{cluster_->now().ns - time.ns}; }
  void rest(Yield& yield) const { context_.world.tasks.sleep_until(yield, in(kVisitEvery)); }

  void sample() {
    lags_->sample();
    for (const NodeId node : cluster_->nodes()) {
      if (cluster_->replica_on(node) == nullptr ||
          cluster_->simulation().link_backlog(node) > kLinkBacklogMax)
        out_of_touch_at_[node] = cluster_->now();
    }
    context_.world.tasks.call_at(in(Lags::kSampleEvery), [this] { sample(); });
  }

  bool must_send_away(NodeId node) {
    const TrueTime since = ago(kSendsAwayAfter);
    return lags_->of(node) > kSendsAwayAfter && cluster_->replica_on(node) != nullptr &&
           std::max(out_of_touch_at_[node], cluster_->excuses().last_start_of(node)) < since &&
           has_had_only(*cluster_, since, leaves_in_touch);
  }

  Duration patience_with(NodeId node) const {
    const bool is_narrow = cluster_->simulation().bandwidth(node) != 0;
    return kAtOnce + kLinkBacklogMax * (is_narrow ? kRoundTrips : 0);
  }

  void follow(Yield& yield, const client::Server& server) {
    for (StoreCalls calls(context_); calls.has_streams(); rest(yield)) {
      calls.follow(yield, server, [&] { open_since_[server.node] = cluster_->now(); });
      open_since_.erase(server.node);
    }
  }

  // The member may have caught up while a call was open.
  void expect(bool holds, NodeId node, const char* property, const std::string& otherwise) {
    if (holds || !must_send_away(node)) return;
    context_.recorder.object(property, "a member that cannot follow the log " + otherwise + ": " +
                                           scenarios::name_of(node) +
                                           " lacks an entry that another has applied at " +
                                           scenarios::seconds_text(ago(lags_->of(node))));
  }

  void visit(Yield& yield, const client::Server& server) {
    constexpr const char* kProperty = "laggard-sends-clients-away";
    const NodeId node = server.node;
    for (StoreCalls calls(context_);; rest(yield)) {
      if (!must_send_away(node)) continue;
      const Duration patience = patience_with(node);
      expect(!open_since_.contains(node) || open_since_.at(node) > ago(patience), node, kProperty,
             "keeps a stream open");
      // A node of a partitioned store may lead the groups in which it does not lag.
      expect(calls.has_partitions() || !lags_->leads(node), node, kProperty, "goes on leading");
      expect(calls.responds(yield, server, in(patience)), node, kProperty, "lets a call wait");
      for (const std::string path : {"/livez", "/metrics"}) {
        const http1::Reply reply =
            http1::ask(yield, context_.world, server.address, {"GET", path}, in(patience * 2));
        expect(reply.status == 200, node, "laggard-answers-probes", "fails " + path);
      }
      context_.world.trace.reached(kSentAway);
    }
  }

  bool is_all_space_taken() const {
    const TrueTime since = ago(kSettlesWithoutSpaceIn);
    const auto takes_all = [&](const scenarios::FaultPeriod& period) {
      return period.started <= since && period.ended == TrueTime::never() &&
             period.fault.nodes.size() == cluster_->nodes().size();
    };
    const auto is_program = [](const Fault& one) { return one.kind == FaultKind::kOtherProgram; };
    return std::ranges::any_of(cluster_->fault_periods(), takes_all) &&
           has_had_only(*cluster_, TrueTime(), is_program);
  }

  bool reads_anywhere(Yield& yield, StoreCalls& calls, const std::string& key) {
    return std::ranges::any_of(context_.servers, [&](const client::Server& server) {
      return calls.read(yield, server, key, in(kAtOnce)).outcome == checker::Outcome::kOk;
    });
  }

  // Each member may try once whether another has space.
  void check_terms(std::map<GroupId, Term>& first) {
    for (const auto& [id, group] : lags_->foremost()) {
      const Term term = group->core()->term();
      const Term before = first.try_emplace(id, term).first->second;
      if (term.value <= before.value + cluster_->nodes().size()) continue;
      context_.recorder.object("full-store-reads",
                               "elections go on while no node has space: the term of group " +
                                   std::to_string(id.value) + " has risen from " +
                                   std::to_string(before.value) + " to " +
                                   std::to_string(term.value));
    }
  }

  void read_without_space(Yield& yield) {
    std::map<GroupId, Term> first_terms;
    for (StoreCalls calls(context_);; rest(yield)) {
      if (!is_all_space_taken()) {
        first_terms.clear();
        continue;
      }
      check_terms(first_terms);
      // In the first partition, and in the last.
      for (const std::string key : {"a", "z"}) {
        if (reads_anywhere(yield, calls, key) || !is_all_space_taken()) continue;
        context_.recorder.object("full-store-reads",
                                 "no node answers a read while none has space: key " + key);
      }
      context_.world.trace.reached(kReadWithoutSpace);
    }
  }

  scenarios::ClientContext context_;
  const scenarios::RaftCluster* const cluster_ = cluster_of(context_);
  std::optional<Lags> lags_;
  std::map<NodeId, TrueTime> out_of_touch_at_;
  std::map<NodeId, TrueTime> open_since_;  // of the stream at each node that has one
};

}  // namespace

std::unique_ptr<Node> make_visitor(scenarios::ClientContext context) {
  return std::make_unique<Visitor>(context);
}

}  // namespace plumbline::repairs
