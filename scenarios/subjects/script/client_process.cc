#include "scenarios/subjects/script/client_process.h"

#include <algorithm>
#include <csignal>

#include "nodes/world/address.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/script/client_protocol.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::harness {
namespace {

constexpr Duration kLookAtClientEvery = milliseconds(100);
constexpr Duration kLookAtStartEvery = milliseconds(2);

// A client names a node by its address or its name, with or without a port.
std::string name_of_server(std::string_view given, const scenarios::ClientContext& context,
                           NodeId own) {
  const std::string_view host = given.substr(0, given.rfind(':'));
  std::optional<std::string> found;
  for (const scenarios::Server& server : context.servers) {
    const std::string name = context.scenario.node_name(server.node.value);
    if (given == text_of(server.address)) return name;
    // The servers of --target may share a host.
    if ((host == server.address.host || host == name) && (!found || server.node == own))
      found = name;
  }
  return found.value_or(inputs::masked(given));
}

}  // namespace

void ScriptClients::pause(std::uint32_t client, bool begins, scenarios::Stages& stages) const {
  if (begins) stages.paused.insert(client);
  if (!begins) stages.paused.extract(client);
  for (const auto& [id, process] : all) {
    if (id == client) process->signal(stages.paused.contains(client) ? SIGSTOP : SIGCONT);
  }
}

void ScriptClients::leave_out_starts(checker::History& history) const {
  if (unread_until.empty()) return;
  for (checker::Operation& op : history.operations) {
    const auto later = unread_until.find({op.process, op.invoked_at});
    if (later != unread_until.end()) op.invoked_at = later->second.ns;
  }
  std::ranges::stable_sort(history.operations, {}, &checker::Operation::invoked_at);
}

ClientProcess::ClientProcess(const ServerFile& file, const std::string& folder,
                             scenarios::ClientContext context, NodeId node, std::uint32_t id)
    : context_(context),
      clients_(*std::any_cast<ScriptClients*>(context.recorder.reference())),
      node_(node),
      id_(id),
      command_{.program = ServerFile::kShell,
               .arguments = file.arguments(context.servers, node, "client"),
               .output = folder + "/c" + std::to_string(id) + ".log",
               .environment = {"WORKLOAD=" + context.slot.spec.kind,
                               "KEYS=" + std::to_string(context.slot.spec.keys.low),
                               "CLIENT_ID=" + std::to_string(id)}},
      start_within_(file.declared().start_within) {
  clients_.all.emplace(id, this);
}

ClientProcess::~ClientProcess() {
  std::erase_if(clients_.all, [this](const auto& one) { return one.second == this; });
}

void ClientProcess::signal(int number) {
  if (process_) process_->signal(number);
}

void ClientProcess::blame(const std::string& deed) {
  blame_client(context_.recorder, "the client c" + std::to_string(id_) + " " + deed +
                                      "; its log is " + command_.output +
                                      clients_.commands->last_output(command_.output));
}

// Neither a pause nor the time until a new process reads counts for the limit.
std::optional<std::string> ClientProcess::await_answer(Yield& yield, const checker::Operation& call,
                                                       Duration limit) {
  World& world = context_.world;
  const scenarios::Stages& stages = context_.recorder.stages();
  const Instant reads_by =
      world.clock.now() + (stages.is_rehearsal ? start_within_ / 2 : clients_.slowest_start * 2);
  for (Instant now = world.clock.now(), end = now + limit; now < end; now = world.clock.now()) {
    const TrueTime looked = context_.recorder.now();
    is_starting_ = is_starting_ && !process_->has_read_all();
    if (is_starting_) clients_.unread_until[{call.process, call.invoked_at}] = looked;
    const bool has_ended = process_->ended().has_value();
    const Duration step = is_starting_ ? kLookAtStartEvery : kLookAtClientEvery;
    if (auto line = process_->receive(yield, world.tasks, std::min(end, now + step))) return line;
    if (has_ended) break;
    if ((is_starting_ && now < reads_by) || stages.paused.contains(id_))
      end = world.clock.now() + limit;
  }
  return std::nullopt;
}

// A client may load its libraries or connect only after it has read the first line. One that does
// not flush answers when its input ends. A slow one may do so by chance, but not again after a wait
// that is three times as long.
std::optional<std::string> ClientProcess::await_first_answer(Yield& yield,
                                                             const checker::Operation& call) {
  const Instant began = context_.world.clock.now();
  const Duration timeout = milliseconds(context_.slot.spec.timeout_ms);
  auto line =
      await_answer(yield, call, timeout + std::min(clients_.slowest_start * 2, start_within_));
  if (!context_.recorder.stages().is_rehearsal) return line;
  if (!line && !has_answered_ && !is_starting_ && !process_->ended() &&
      process_->unfinished().empty()) {
    process_->close_input();
    const Instant closed = context_.world.clock.now();
    line = await_answer(yield, call, start_within_);
    process_.reset();
    if (line && context_.world.clock.now() < closed + timeout && ++answers_after_close_ == 2)
      blame("has answered only at the end of its input; read single lines, and flush each answer");
  }
  if (line || !process_)
    clients_.slowest_start = std::max(clients_.slowest_start, context_.world.clock.now() - began);
  return line;
}

// Returns the note of the operation. It blames the client only for what no server can cause.
std::string ClientProcess::explain_silence() {
  const bool is_new = process_ && !has_answered_ && context_.recorder.stages().is_rehearsal;
  if (const std::optional<ProcessEnd> end = process_ ? process_->ended() : std::nullopt) {
    if (is_new && (end->code == 126 || end->code == 127))
      blame("has never answered; a command is misspelt or cannot be executed");
    return kHasEnded + (" with " + end->text());
  }
  if (is_new && !process_->unfinished().empty()) {
    blame("has never answered; end each answer with a line end");
  } else if (is_new && !process_->has_read_all()) {
    blame(
        "has never answered; it does not read its standard input, or needs a higher START_WITHIN");
  }
  return "the client has not answered in time";
}

// An unknown dequeue or transfer explains missing data, but not if no node could execute it.
checker::Operation ClientProcess::ask(Yield& yield, const checker::Operation& call) {
  checker::Operation answer = exchange(yield, call);
  const bool takes =
      call.function == checker::Function::kDequeue || call.function == checker::Function::kTransfer;
  if (takes && answer.outcome == checker::Outcome::kUnknown && clients_.all_dead_since &&
      clients_.all_dead_since->ns < call.invoked_at) {
    answer.outcome = checker::Outcome::kFail;
    answer.set_note("no node was running");
  }
  return answer;
}

checker::Operation ClientProcess::exchange(Yield& yield, const checker::Operation& call) {
  checker::Operation unanswered = call;
  is_starting_ = !process_;
  if (is_starting_) process_ = clients_.commands->start_client(context_.world.self, command_);
  process_->send(request_line(call));
  const std::optional<std::string> line =
      is_starting_ ? await_first_answer(yield, call)
                   : await_answer(yield, call, milliseconds(context_.slot.spec.timeout_ms));
  if (!line) {
    unanswered.set_note(explain_silence());
    process_.reset();
    return unanswered;
  }
  has_answered_ = has_answered_ || process_;
  Result<checker::Operation> answer = parse_answer(call, *line);
  if (answer) {
    answer->set_server(name_of_server(answer->server(), context_, node_));
    answer->set_note(inputs::masked(answer->note().view()));
  }
  // A server with damaged files may return anything.
  const bool may_be_garbage =
      !context_.recorder.stages().is_rehearsal &&
      std::ranges::any_of(context_.scenario.faults, scenarios::may_cost_the_node,
                          &scenarios::Fault::kind);
  Status fits = answer ? Status() : answer.error();
  if (fits && !may_be_garbage) fits = check_types(*answer, context_.slot.spec.kind);
  if (fits) return *answer;
  blame("has answered " + std::string(call.name()) + " with " +
        to_text(checker::Value(inputs::masked(*line))) + ": " +
        inputs::masked_quotes(fits.error().detail));
  return unanswered;
}

}  // namespace plumbline::harness
