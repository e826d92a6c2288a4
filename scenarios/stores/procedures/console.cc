#include "scenarios/stores/procedures/console.h"

#include <algorithm>
#include <map>

#include "nodes/base/parse_number.h"
#include "nodes/client/admin.h"
#include "nodes/partition/client/client.h"

namespace plumbline::procedures {

http1::Reply Console::ask(const Machine& machine, const http1::Request& request) {
  return http1::ask(yield_, world_, machine.clients, request, soon());
}

std::optional<wire::Status> Console::ask_status(const Machine& machine) {
  const client::Server server{NodeId(), machine.clients};
  return client::Admin(world_, {.servers = {server}}).status(yield_, server, soon());
}

std::optional<diagnosis::Report> Console::ask_report(const Machine& machine, bool& is_changing) {
  if (site.kind.is_ring()) {
    const Bytes body = ask(machine, {"GET", "/status"}).body;
    is_changing |= body.find(R"("step":"stable")") == Bytes::npos;
    return diagnosis::report_of_ring(machine.clients.host, body);
  }
  const std::optional<wire::Status> status = ask_status(machine);
  is_changing |= !status || status->leader() == 0;
  if (!status) return std::nullopt;
  // A full follower may have no space for the entry that has ended a change.
  const bool may_be_outdated = status->disk_full() && status->leader() != status->node();
  is_changing |= !may_be_outdated &&
                 status->members().learners_size() + status->members().outgoing_size() != 0;
  return diagnosis::report_of(machine.clients.host, *status);
}

Overview Console::status() {
  Overview overview;
  std::vector<diagnosis::Report> reports;
  std::vector<Machine*> answering;
  for (Machine& machine : site.machines) {
    if (!site.is_up(machine) || &machine == site.discovery || machine.is_staging) continue;
    if (auto report = ask_report(machine, overview.is_changing)) {
      report->is_named = chosen == 0 || report->store == chosen;
      overview.last_index[machine.id] = std::get<2>(report->progress);
      reports.push_back(std::move(*report));
      answering.push_back(&machine);
    }
  }
  overview.diagnosis = diagnosis::diagnose(reports);
  const diagnosis::Report* best = nullptr;
  for (std::size_t i = 0; i < reports.size(); ++i) {
    const auto rank = [](const diagnosis::Report& one) {
      return std::pair(one.has_quorum, one.progress);
    };
    if (reports[i].store != overview.diagnosis.store) continue;
    if (best != nullptr && rank(reports[i]) <= rank(*best)) continue;
    best = &reports[i];
    overview.best = answering[i];
  }
  if (best == nullptr) return overview;
  overview.members = best->members;
  overview.exits_with_0 = overview.diagnosis.is_one && overview.diagnosis.has_member &&
                          !overview.diagnosis.awaits_members &&
                          ask(*overview.best, {"GET", "/readyz"}).status == 200;
  if (site.kind.has_partitions() && best->has_quorum) add_partitions(overview);
  return overview;
}

void Console::rebuild_full_laggard() {
  if (site.kind.is_ring()) return;
  std::vector<Machine*> full;
  std::map<std::uint32_t, std::uint64_t> lags;  // in partitions, which their leaders report
  std::optional<wire::Status> own;
  for (Machine* const one : site.in_service()) {
    const std::optional<wire::Status> status = ask_status(*one);
    if (status) {
      for (const wire::Status::Lag& lag : status->hosted_lags()) lags[lag.node()] += lag.entries();
    }
    if (status && !status->disk_full()) continue;
    full.push_back(one);
    own = status;
  }
  // One that needs a snapshot must rebuild itself.
  if (full.size() != 1 || !own || own->space_wanted() != 0 ||
      !(own->is_behind() || lags[own->node()] != 0))
    return full_laggard_.reset();
  Machine& machine = *full.front();
  if (!full_laggard_ || full_laggard_->first != machine.id) full_laggard_ = {machine.id, now()};
  if (now() < full_laggard_->second + seconds(8)) return;
  site.tell(machine, "has a full disk and lags, and starts on an empty directory");
  site.empty(machine);
  site.start(machine);
  full_laggard_.reset();
}

void Console::add_partitions(Overview& overview) {
  const auto copies = std::min<std::ptrdiff_t>(std::ssize(overview.members), 3);
  partition::Client store(world_, {.servers = {overview.best->clients}});
  for (const mkv::Partition& one : store.list_ranges(yield_, soon())) {
    overview.is_changing |= !one.change().empty() || one.nodes_size() - one.missing_size() < copies;
    if (one.missing().empty()) continue;
    const diagnosis::Finding finding = diagnosis::diagnose_range(one);
    if (finding.advice.action != Advice::Action::kWait)
      overview.diagnosis.findings.push_back(finding);
  }
}

void Console::control(const Machine& machine, const char* method,
                      const google::protobuf::MessageLite& request) {
  const http2::Reply reply =
      partition::Client(world_, {.servers = {machine.clients}})
          .control(yield_, method, request.SerializeAsString(), soon() + seconds(20));
  site.tell(machine,
            std::string(method) + " ends: " + (reply.status.ok() ? "done" : reply.status.message));
}

bool Console::remove(NodeId node, bool is_forced) {
  const Machine* const best = status().best;
  if (best == nullptr) return false;
  if (site.kind.is_ring()) {
    const std::string path = "/members/" + std::to_string(node.value);
    return ask(*best, {"DELETE", path, is_forced ? "force=true" : ""}).status == 200;
  }
  mkv::DrainRequest drain;
  drain.set_node(node.value);
  drain.set_accept_loss(true);
  drain.set_force(is_forced);
  if (site.kind.has_partitions()) control(*best, "Drain", drain);
  const wire::Members members = ask_status(*best).value_or(wire::Status()).members();
  client::MemberChanges request;
  request.force = is_forced;
  for (const auto* list : {&members.voters(), &members.learners()}) {
    for (const wire::Member& one : *list) {
      if (one.node() == node.value)
        request.changes = {
            {.kind = client::MemberChange::Kind::kRemove, .replica = ReplicaId(one.replica())}};
    }
  }
  const client::AdminOutcome outcome =
      client::Admin(world_, {.servers = {{NodeId(), best->clients}}})
          .change_members(yield_, request, soon());
  site.tell(*best, "members remove ends: " +
                       (outcome.fate == client::Fate::kOk ? "done" : outcome.detail));
  return outcome.fate != client::Fate::kFailed;
}

std::shared_ptr<const Backup> Console::back_up() {
  const Machine* const best = status().best;
  if (best == nullptr) return nullptr;
  const Judge::Keys keys = judge.keys_at(*best);
  const std::optional<Bytes> bytes = site.kind.back_up({yield_, world_, best->clients, soon()});
  return bytes ? std::make_shared<Backup>(Backup{*bytes, keys}) : nullptr;
}

void Console::recover(Machine& machine, bool from_aside) {
  site.run(machine, from_aside ? Machine::Program::kRecoverAside : Machine::Program::kRecover);
}

void Console::send(const Advice& advice) {
  using Action = Advice::Action;
  const std::uint64_t id = parse_number<std::uint64_t>(advice.subject).value_or(0);
  const Machine* const best = status().best;
  if (best == nullptr) return;
  if (advice.action == Action::kRefill) {
    for (const Machine* const one : site.in_service())
      ask(*one, {"POST", "/refill", "accept_loss=true"});
  } else if (advice.action == Action::kRestoreRecord) {
    ask(*site.discovery, {.method = "PUT",
                          .path = "/ring/ring",
                          .query = "restore=true",
                          .body = ask(*best, {"GET", "/ring"}).body});
  } else if (advice.action == Action::kPromote) {
    mkv::PromoteRequest request;
    request.set_id(id);
    request.set_node(advice.node.value);
    control(*best, "Promote", request);
  } else {
    mkv::ResetRequest request;
    request.set_id(id);
    request.set_accept_loss(true);
    control(*best, "Reset", request);
  }
}

bool Console::serves_apart(const Machine& machine) {
  for (const Instant end = soon() + seconds(10); world_.clock.now() < end;
       sleep(milliseconds(200))) {
    if (site.kind.access({yield_, world_, machine.clients, soon()}, "staged", /*writes=*/true))
      return true;
  }
  return false;
}

bool Console::holds_within(Duration time, const std::function<bool()>& holds) {
  for (const TrueTime end = now() + time; now() < end; sleep(milliseconds(300))) {
    if (judge.has_objected()) return false;
    if (holds()) return true;
  }
  return false;
}

bool Console::serves() {
  for (const Instant end = soon(); world_.clock.now() < end; sleep(milliseconds(200))) {
    for (const Machine& one : site.machines) {
      if (!one.is_staging && site.process_on(one) != nullptr &&
          judge.write(yield_, world_, one, client_))
        return true;
    }
  }
  return false;
}

}  // namespace plumbline::procedures
