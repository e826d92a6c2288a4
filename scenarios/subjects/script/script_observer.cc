#include "scenarios/subjects/script/script_observer.h"

#include <algorithm>
#include <filesystem>

#include "scenarios/subjects/script/own_workload.h"

namespace plumbline::harness {
namespace {

constexpr Duration kAskServerEvery = milliseconds(500);
constexpr Questions kBoth = {.ready = true, .leader = true};
// A script may try a command, and fall back on another one that has to wait for the server.
constexpr Duration kMissingCommandFor = seconds(8);
constexpr int kCommandNotFound = 127;

ChildOptions about_workload(const scenarios::WorkloadSpec& workload, std::uint64_t seed,
                            std::string log) {
  return {.program = ServerFile::kShell,
          .arguments = {},
          .output = std::move(log),
          .environment = {"WORKLOAD=" + workload.kind, "KEYS=" + std::to_string(workload.keys.low),
                          "SEED=" + std::to_string(seed)}};
}

}  // namespace

ScriptObserver::ScriptObserver(World& world, ServerFile file,
                               const std::vector<scenarios::Server>& servers, std::string folder)
    : world_(world),
      file_(std::move(file)),
      servers_(servers),
      folder_(std::move(folder)),
      began_(world.clock.now()) {
  for (const scenarios::Server& server : servers) {
    seen_[server.node] = {};
    world.tasks.spawn("observe", [this, server](Yield& yield) { observe(yield, server.node); });
  }
  world.tasks.spawn("set up", [this](Yield& yield) { set_up_cluster(yield); });
}

std::shared_ptr<OwnCalls> ScriptObserver::generate(const scenarios::WorkloadSpec& workload,
                                                   std::uint64_t seed) {
  auto calls = std::make_shared<OwnCalls>();
  const ChildOptions command = about_workload(workload, seed, folder_ + "/generate.log");
  world_.tasks.spawn("generate", [this, calls, command](Yield& yield) {
    const Status done = generate_calls(yield, world_, *commands_, file_, servers_, command, *calls);
    if (!done) mistake_ = done.error().detail;
  });
  return calls;
}

ChildOptions ScriptObserver::check_command(const scenarios::WorkloadSpec& workload,
                                           std::uint64_t seed, const std::string& call,
                                           const std::string& folder) const {
  ChildOptions command = about_workload(workload, seed, folder + "/check.log");
  command.arguments = file_.arguments(servers_, NodeId(1), call);
  return command;
}

std::string ScriptObserver::role_of(NodeId node) const {
  if (!is_member(node)) return "removed";
  if (leads(node)) return "leader";
  return is_ready(node) ? "ready" : "not ready";
}

void ScriptObserver::note_fault() {
  if (!failovers_before_fault_) leaders_.begin();
  failovers_before_fault_ = leaders_.failovers();
}

// If leader() never succeeds, the run has no verdict anyway.
bool ScriptObserver::has_failed_over(const scenarios::Fault& fault) const {
  return leaders_.failovers() > failovers_before_fault_ ||
         (fault.at_leader && !leaders_.was_any_seen());
}

void ScriptObserver::forget(NodeId node) {
  seen_.at(node) = {.starts = seen_.at(node).starts + 1};
  leaders_.note_silence(node);
}

void ScriptObserver::note_start(NodeId node) {
  forget(node);
  restarts_.insert(node);
}

void ScriptObserver::pause(Yield& yield, Duration time) {
  world_.tasks.sleep_until(yield, world_.clock.now() + time);
}

std::vector<std::string> member_variables(const std::vector<scenarios::Server>& members,
                                          NodeId node, bool joins, std::size_t restarts) {
  std::string others;
  for (const scenarios::Server& member : members) {
    if (member.node != node) others += (others.empty() ? "" : " ") + member.address.host;
  }
  return {"OTHER_MEMBERS=" + others,
          joins ? "JOINS=yes" : "JOINS=", "NODE_RESTARTS=" + std::to_string(restarts)};
}

std::vector<std::string> ScriptObserver::variables_of(NodeId node) const {
  std::vector<scenarios::Server> members = servers_;
  std::erase_if(members, [this](const auto& one) { return !is_member(one.node); });
  return member_variables(members, node, renewed_.contains(node), restarts_.count(node));
}

std::string ScriptObserver::failure_text(NodeId node, const std::string& function) const {
  const auto output = outputs_.find({node, function});
  const Container* const container = file_.container_of(node);
  if (container != nullptr && (container->is_job || container->health_check.empty()))
    return file_.name_of(node) + (container->is_job ? " has not completed" : " does not run");
  return (container != nullptr ? "the health check" : function + "()") + " does not succeed for " +
         file_.name_of(node) + (output == outputs_.end() ? "" : output->second);
}

std::optional<bool> ScriptObserver::run(Yield& yield, NodeId node, const std::string& function,
                                        Duration limit) {
  const std::string output =
      std::filesystem::path(folder_) / (file_.name_of(node) + "." + function);
  commands_->clear_output(output);
  const Container* const container = file_.container_of(node);
  ChildOptions command = container != nullptr
                             ? file_.program_on(servers_, node, container->health_check)
                             : ChildOptions{ServerFile::kShell,
                                            file_.arguments(servers_, node, function),
                                            {},
                                            variables_of(node)};
  command.output = output;
  const auto process = commands_->start_probe(
      container != nullptr ? std::optional(node) : std::nullopt, std::move(command));
  std::optional<ProcessEnd> end;
  for (const Instant until = world_.clock.now() + limit; !end && world_.clock.now() < until;
       end = process->ended())
    pause(yield, milliseconds(10));
  if (end && end->code == 0) {
    have_succeeded_.insert(function);
    return true;
  }
  const std::string printed = commands_->last_output(output);
  const char* const variable = container != nullptr                          ? "its timeout"
                               : function == "ready" || function == "leader" ? "ANSWER_WITHIN"
                                                                             : "START_WITHIN";
  outputs_[{node, function}] =
      (end ? "; it ends with " + end->text()
           : "; it was killed after " + std::to_string(limit.ns / seconds(1).ns) + " s, which " +
                 variable + " raises") +
      printed;
  // In a pipeline, only the message of the shell shows it.
  const bool lacks_command = (end && end->code == kCommandNotFound) ||
                             (printed.find(file_.path() + ": ") != std::string::npos &&
                              printed.find("not found") != std::string::npos &&
                              world_.clock.now() > began_ + kMissingCommandFor);
  if (lacks_command && !have_succeeded_.contains(function) && !mistake_)
    mistake_ = "a command is misspelt or not installed, so " + failure_text(node, function);
  return end ? std::optional(false) : std::nullopt;
}

// The longer a wait lasts, the less a late answer matters.
Questions ScriptObserver::await_next_round(Yield& yield, NodeId node, Instant& awaited_since) {
  if (!needed_) {
    pause(yield, kAskServerEvery);
    return kBoth;
  }
  const Instant now = world_.clock.now();
  // Otherwise a long pause would always end in the next wait, and so stay long.
  if (!polls() && !needed_(node).any()) awaited_since = now;
  pause(yield, std::clamp((now - awaited_since) / 3, kAskServerEvery, kAnswerHoldsFor));
  for (;; pause(yield, kAskServerEvery / 10)) {
    if (const Questions needed = needed_(node); needed.any()) return needed;
    awaited_since = world_.clock.now();
    if (polls() && awaited_since >= now + poll_interval_) return kBoth;
  }
}

void ScriptObserver::expire_answers(TrueTime calm, bool is_read) {
  if (!is_read) unread_at_ = cluster_->now();
  expired_before_ = std::max(calm, unread_at_ - kAnswerHoldsFor);
}

// The first checks of a container have Docker's pace. An earlier one might reach a server that an
// entrypoint has started only to fill its files.
bool ScriptObserver::asks_ready(Yield& yield, NodeId node) {
  const Container* const container = file_.container_of(node);
  if (container == nullptr)
    return !file_.defines("ready") ||
           succeeds(yield, node, "ready", file_.declared().answer_within);
  if (lifecycles_.rests(node)) return true;
  if (lifecycles_.waits(node) || container->is_job || !cluster_->is_up(node)) return false;
  if (!container->health_check.empty() && !lifecycles_.was_healthy(node))
    pause(yield, container->first_checks_every);
  if (container->health_check.empty()) return true;  // an upgrade may have come meanwhile
  if (!succeeds(yield, node, "ready", container->check_within)) return false;
  lifecycles_.note_healthy(node);
  return true;
}

// A node may lead although it is not ready, as while another node is down.
void ScriptObserver::observe(Yield& yield, NodeId node) {
  const Duration limit = file_.declared().answer_within;
  Instant awaited_since = began_;
  Questions asks = kBoth;
  for (Seen& seen = seen_[node];; asks = await_next_round(yield, node, awaited_since)) {
    const bool was_member = is_member(node);
    const std::uint64_t starts = seen.starts;
    const TrueTime asked = cluster_ != nullptr ? cluster_->now() : TrueTime();
    const bool is_ready = asks.ready && asks_ready(yield, node);
    const bool is_up = cluster_ == nullptr || cluster_->nodes().empty() || cluster_->is_up(node);
    const bool may_lead = file_.knows_leader() && is_up && (is_ready || seen.was_ready);
    std::optional<bool> leads;
    if (asks.leader && may_lead) leads = run(yield, node, "leader", limit);
    if (starts != seen.starts) continue;  // the answers may be of its former process
    if (leads == true) {
      leaders_.note_leader(node);
    } else if (asks.leader) {
      leaders_.note_silence(node);
    }
    if (leads == false && is_ready) leaders_.note_follower(node);
    if (asks.leader && may_lead) seen.asked_leader = asked;
    if (asks.ready) seen = {is_ready, asked, starts, is_ready || seen.was_ready, seen.asked_leader};
    if (is_ready && was_member && is_member(node) && joining_.erase(node) > 0) moving_.erase(node);
  }
}

// A cluster whose nodes have just become ready may refuse the first attempts.
void ScriptObserver::set_up_cluster(Yield& yield) {
  const std::string function = "setup_cluster";
  while (!std::ranges::all_of(seen_, [](const auto& one) { return one.second.is_ready; }))
    pause(yield, milliseconds(10));
  is_setting_up_ = true;
  const Duration limit = file_.declared().start_within;
  const Instant end = world_.clock.now() + limit / 4;
  while (file_.defines(function) && !succeeds(yield, NodeId(1), function, limit)) {
    if (world_.clock.now() > end && !mistake_) mistake_ = failure_text(NodeId(1), function);
    pause(yield, kAskServerEvery);
  }
  // It may have changed the roles of the nodes.
  if (file_.defines(function)) {
    for (auto& [node, seen] : seen_) seen = {.starts = seen.starts + 1};
  }
  is_setting_up_ = false;
  is_set_up_ = true;
}

bool ScriptObserver::has_recovered() const {
  return is_set_up_ && !change_ && std::ranges::all_of(seen_, [this](const auto& one) {
           return is_still_ready(one.first) || !is_member(one.first);
         });
}

std::string ScriptObserver::explain_wait() const {
  if (change_) return failure_text(change_->first, change_->second);
  return failure_text(late_node(), is_ready(late_node()) ? "setup_cluster" : "ready");
}

NodeId ScriptObserver::late_node() const {
  const auto late = std::ranges::find_if(seen_, [this](const auto& one) {
    return !one.second.is_ready && !lifecycles_.waits(one.first);
  });
  return late == seen_.end() ? NodeId(1) : late->first;
}

std::optional<NodeId> ScriptObserver::leader() const { return leaders_.current(); }

std::string ScriptObserver::describe() const {
  std::string text;
  for (const auto& [node, seen] : seen_)
    text += file_.name_of(node) + (seen.is_ready ? " is ready\n" : " is not ready\n");
  if (!change_) return text;
  return text + change_->second + "() does not succeed for " + file_.name_of(change_->first) + "\n";
}

scenarios::Members ScriptObserver::members() const {
  scenarios::Members members;
  for (const auto& [node, seen] : seen_) {
    if (is_member(node)) members.voters.push_back(node);
  }
  members.changing = change_.has_value();
  members.settled = !change_;
  return members;
}

void ScriptObserver::ask(const scenarios::MemberWish& wish, scenarios::WishDone done) {
  const bool removes = wish.kind == scenarios::MemberWish::Kind::kRemove;
  // One node moves at a time, because a script cannot tell how many the others can spare.
  if (change_ || (removes && !moving_.empty())) return done(scenarios::WishFate::kRefused);
  change_ = {wish.node, removes ? "remove_member" : "add_member"};
  moving_.insert(wish.node);
  world_.tasks.spawn("change", [this, removes, done = std::move(done)](Yield& yield) mutable {
    while (!succeeds(yield, change_->first, change_->second, file_.declared().start_within))
      pause(yield, kAskServerEvery);
    removed_.erase(change_->first);
    if (removes) removed_.insert(change_->first);
    change_.reset();
    cluster_->at(cluster_->now(),
                 [done = std::move(done)]() mutable { done(scenarios::WishFate::kMade); });
  });
}

void ScriptObserver::renew(NodeId node) {
  renewed_.insert(node);
  joining_.insert(node);
}

bool ScriptObserver::retire(NodeId node) {
  if (is_member(node) || change_) return false;
  cluster_->kill(node);
  cluster_->wipe(node);
  return true;
}

}  // namespace plumbline::harness
