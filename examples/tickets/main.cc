// A replicated service that hands out ticket numbers, each only once. The nodes elect a leader as
// in Raft. The leader copies its whole state to the others, and answers when a majority has stored
// it. Its bug: a node takes the number of tickets from every copy, even from a late one of an
// earlier leader. The option "ignore_late_copies" corrects it.

#include <bit>
#include <map>
#include <set>

#include "scenarios/testbed/testbed.h"

using namespace plumbline;
using checker::Outcome;
using checker::Value;

namespace {

constexpr Duration kHeartbeat = milliseconds(50);
constexpr Duration kElectionTimeout = milliseconds(150);
constexpr Duration kCommitWithin = milliseconds(500);

constexpr trace::Kind kIssued{"tickets.issued", "issues ticket {a} in term {b}"};
const trace::Probe kDeposed{"tickets.leader_deposed"};

using NodeSet = std::uint64_t;
NodeSet only(NodeId node) { return NodeSet{1} << node.value; }

// What is replicated. Of two states, the greater one is newer.
struct State {
  std::uint64_t term = 0;  // of the leader that made it
  std::uint64_t version = 0;
  std::uint64_t tickets = 0;
  NodeSet voters = 0;
  auto operator<=>(const State&) const = default;
};

// What a node keeps on disk.
struct Stored {
  std::uint64_t term = 0;
  std::uint64_t voted_for = 0;
  State state;
};

enum Type : std::uint64_t { kAskVote, kVote, kCopy, kCopied, kTakeOver };
constexpr const char* kTypeNames[] = {"ask-vote", "vote", "copy", "copied", "take-over"};

struct Message {
  Type type = kAskVote;
  std::uint64_t term = 0;
  State state;  // of the sender
};

template <class T>
Bytes encode(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

template <class T>
T decode(BytesView bytes) {
  T value;
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

class Server : public Node {
 public:
  explicit Server(const testbed::NodeContext& context)
      : world_(context.world),
        servers_(context.servers),
        ignores_late_copies_(context.scenario.option("ignore_late_copies") != 0) {
    for (const NodeId node : testbed::first_members(context)) state_.voters |= only(node);
    world_.tasks.spawn("store", [this](Yield& yield) { store_and_send(yield); });
    world_.tasks.spawn("serve", [this, address = context.address()](Yield& yield) {
      testbed::answer_requests_concurrently(
          yield, world_, address, [this](Yield& own, const std::string&) { return issue(own); });
    });
  }

  std::string status() const {
    constexpr const char* kRoles[] = {"follower", "candidate", "leader"};
    return kRoles[role_] + (", term " + std::to_string(stored_.term)) + ", tickets " +
           std::to_string(state_.tickets);
  }
  const State& state() const { return state_; }
  std::optional<std::uint64_t> leader_term() const {
    return role_ == kLeader ? std::optional(stored_.term) : std::nullopt;
  }
  testbed::Members members() const {
    testbed::Members members;
    for (const auto& server : servers_) {
      if (is_voter(server.node)) members.voters.push_back(server.node);
    }
    members.settled = is_committed(voters_version_);
    return members;
  }
  void hand_over(NodeId node) { send(node, kTakeOver); }
  void add_voter(NodeId node) { set_voters(state_.voters | only(node)); }
  void remove(NodeId node) {
    if (node != world_.self) return set_voters(state_.voters & ~only(node));
    // The next leader will be asked again.
    hand_over(NodeId(static_cast<std::uint32_t>(std::countr_zero(state_.voters & ~only(node)))));
  }

 private:
  enum Role { kFollower, kCandidate, kLeader };

  // A message leaves only after the state that it shows is on disk.
  void store_and_send(Yield& yield) {
    Result<Bytes> on_disk = testbed::load_file(yield, world_.disk, "state");
    if (!on_disk) return world_.tasks.halt(on_disk.error().message());
    if (!on_disk->empty()) stored_ = decode<Stored>(*on_disk);
    world_.transport.set_receiver(
        [this](NodeId from, BytesView bytes) { receive(from, decode<Message>(bytes)); });
    postpone_election();
    while (const auto next = outbox_.pop(yield)) {
      if (*on_disk != encode(stored_)) {
        *on_disk = encode(stored_);
        const Status saved = testbed::save_file(yield, world_.disk, "state", *on_disk);
        if (!saved) return world_.tasks.halt(saved.error().message());
      }
      transmit(next->first, next->second);
    }
  }
  void transmit(NodeId to, const Message& message) {
    if (to == world_.self) return receive(to, message);
    const MessageLabel label{kTypeNames[message.type], message.term, message.state.version};
    world_.transport.send(to, label, encode(message));
  }
  void send(NodeId to, Type type) { outbox_.push({to, {type, stored_.term, state_}}); }
  // A node sends its own vote and its own confirmation to itself.
  void broadcast(Type type, Type own_answer) {
    for (const auto& server : servers_) {
      send(server.node, server.node == world_.self ? own_answer : type);
    }
  }

  void receive(NodeId from, const Message& message) {
    if (message.term > stored_.term) enter_term(message.term);
    if (message.type == kCopy && !ignores_late_copies_) state_.tickets = message.state.tickets;
    if (message.term < stored_.term) {
      if (message.type == kCopy) send(from, kCopied);  // so that the old leader learns the term
      return;
    }
    switch (message.type) {
      case kAskVote: return vote(from, message.state);
      case kVote: return count_vote(from);
      case kCopy: return follow(from, message.state);
      case kCopied: return confirm(from, message.state);
      case kTakeOver: return campaign();
    }
  }

  void enter_term(std::uint64_t term) {
    if (role_ == kLeader) {
      world_.trace.reached(kDeposed);
      postpone_election();
    }
    role_ = kFollower;
    stored_.term = term;
    stored_.voted_for = 0;
    confirmed_.clear();
  }
  void campaign() {
    postpone_election();
    if (!is_voter(world_.self)) return;
    enter_term(stored_.term + 1);
    role_ = kCandidate;
    stored_.voted_for = world_.self.value;
    votes_ = 0;
    broadcast(kAskVote, kVote);
  }
  void vote(NodeId candidate, const State& state) {
    if (stored_.voted_for != 0 || state < state_) return;
    stored_.voted_for = candidate.value;
    postpone_election();
    send(candidate, kVote);
  }
  void count_vote(NodeId voter) {
    votes_ |= only(voter);
    if (role_ != kCandidate || !is_majority(votes_)) return;
    log_text(world_, "elected with the vote of n" + std::to_string(voter.value));
    role_ = kLeader;
    state_.term = stored_.term;
    set_voters(state_.voters);
  }
  void postpone_election() {
    const Key key = Key("tickets.timeout").with(stored_.term);
    if (std::exchange(timeout_term_, stored_.term) != stored_.term) {
      const std::uint64_t extra = world_.random.below(key, kElectionTimeout.ns);
      timeout_ = kElectionTimeout + nanoseconds(static_cast<std::int64_t>(extra));
    }
    set_timer(timeout_, &Server::campaign);
  }
  void set_timer(Duration after, void (Server::*call)()) {
    if (timer_) world_.tasks.cancel_timer(*timer_);
    timer_ = world_.tasks.call_at(world_.clock.now() + after, [this, call] { (this->*call)(); });
  }

  void replicate() {
    broadcast(kCopy, kCopied);
    set_timer(kHeartbeat, &Server::replicate);
  }
  void follow(NodeId leader, const State& state) {
    role_ = kFollower;
    state_ = std::max(state_, state);
    postpone_election();
    send(leader, kCopied);
  }
  void confirm(NodeId node, const State& state) {
    if (state.term == stored_.term) confirmed_[node] = std::max(confirmed_[node], state.version);
    while (!waiting_.empty() && is_committed(waiting_.begin()->first.version)) {
      if (waiting_.begin()->first.term == stored_.term) waiting_.begin()->second->set();
      waiting_.erase(waiting_.begin());
    }
  }
  void set_voters(NodeSet voters) {
    state_.voters = voters;
    voters_version_ = ++state_.version;
    replicate();
  }
  std::string issue(Yield& yield) {
    if (role_ != kLeader) return "not leader";
    ++state_.tickets;
    ++state_.version;
    replicate();
    const State mine = state_;
    testbed::Event committed;
    waiting_[mine] = &committed;
    const bool done = committed.wait_until(yield, world_.tasks, world_.clock.now() + kCommitWithin);
    waiting_.erase(mine);
    if (!done) return "unknown";
    world_.trace.emit(kIssued, mine.tickets, mine.term);
    return std::to_string(mine.tickets);
  }

  bool is_voter(NodeId node) const { return (state_.voters & only(node)) != 0; }
  bool is_majority(NodeSet nodes) const {
    return 2 * std::popcount(nodes & state_.voters) > std::popcount(state_.voters);
  }
  bool is_committed(std::uint64_t version) const {
    NodeSet have_it = 0;
    for (const auto& [node, confirmed] : confirmed_) {
      if (confirmed >= version) have_it |= only(node);
    }
    return is_majority(have_it);
  }

  World& world_;
  const std::vector<scenarios::Server>& servers_;
  bool ignores_late_copies_;
  Stored stored_;
  State& state_ = stored_.state;
  Role role_ = kFollower;
  NodeSet votes_ = 0;
  std::optional<TimerId> timer_;  // of the next heartbeat or election
  Duration timeout_;              // is drawn once for each term
  std::optional<std::uint64_t> timeout_term_;
  std::map<NodeId, std::uint64_t> confirmed_;  // the versions of this term that nodes have stored
  std::uint64_t voters_version_ = 0;           // must be committed before the voters change again
  std::map<State, testbed::Event*> waiting_;   // requests, by the state that has their ticket
  testbed::Channel<std::pair<NodeId, Message>> outbox_;
};

class Client : public testbed::ClientLoop {
 public:
  using ClientLoop::ClientLoop;

 private:
  void operate(Yield& yield, std::uint64_t /*n*/) override { take(yield); }
  // A last ticket shows whether the nodes have forgotten earlier ones.
  void end(Yield& yield) override {
    World& world = context_.world;
    while (!take(yield)) world.tasks.sleep_until(yield, world.clock.now() + kElectionTimeout);
  }
  bool take(Yield& yield) {
    const std::size_t call = context_.recorder.invoked(context_.slot.id, "take", "", {});
    const testbed::Answer answer = ask_leader(yield);
    const std::int64_t ticket = answer.outcome == Outcome::kOk ? std::stol(answer.text) : 0;
    context_.recorder.answered(call, answer.outcome, {ticket});
    return answer.outcome == Outcome::kOk;
  }
  // Only a request that certainly had no effect is sent to the next server.
  testbed::Answer ask_leader(Yield& yield) {
    for (std::size_t tried = 0; tried < context_.servers.size(); ++tried) {
      const Address& address = context_.servers[server_].address;
      testbed::Answer answer = testbed::ask(yield, context_.world, address, "take");
      if (answer.text == "not leader") answer.outcome = Outcome::kFail;
      if (answer.text == "unknown") answer.outcome = Outcome::kUnknown;
      if (answer.outcome != Outcome::kOk) server_ = (server_ + 1) % context_.servers.size();
      if (answer.outcome != Outcome::kFail) return answer;
    }
    return {Outcome::kFail, ""};
  }

  std::size_t server_ = 0;
};

// The model: the state is the number of the last ticket.
std::vector<Value> next_ticket(Value& state, const checker::Operation& /*take*/) {
  state = state.number() + 1;
  return {state};
}

bool all_states_are_equal(const testbed::View& view) {
  std::set<State> states;
  for (const Node* node : view.must_recover) {
    states.insert(static_cast<const Server*>(node)->state());
  }
  return states.size() == 1;
}

}  // namespace

int main(int argc, char** argv) {
  testbed::System system{
      .name = "tickets", .make_node = testbed::make<Server>, .make_client = testbed::make<Client>};
  system.options = {{"ignore_late_copies", "1: a copy never replaces a newer state"}};
  system.check.own_model = {.name = "tickets", .initial = 0, .step = next_ticket};
  system.status = testbed::hook(&Server::status);
  for (const char* kind : kTypeNames) system.labels[kind] = "term {a}, version {b}";
  system.recovered = all_states_are_equal;
  system.leader_term = testbed::hook(&Server::leader_term);
  system.transfer_leadership = testbed::hook(&Server::hand_over);
  system.members = {.list = testbed::hook(&Server::members),
                    .add_voter = testbed::hook(&Server::add_voter),
                    .remove = testbed::hook(&Server::remove)};
  system.scenario.duration_ms = 16'000;
  system.scenario.workloads = {
      {.kind = "tickets", .clients = 3, .operations = 40, .think_ms = {0, 400}}};
  system.scenario.swarm = {.kinds = {testbed::FaultKind::kDelay, testbed::FaultKind::kSlowLink,
                                     testbed::FaultKind::kOneWayDelay},
                           .count = {2, 6}};
  return testbed::run(argc, argv, system);
}
