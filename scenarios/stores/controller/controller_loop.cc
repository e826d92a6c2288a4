#include "scenarios/stores/controller/controller_loop.h"

#include <utility>

#include "scenarios/stores/controller/typed_number.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kCachesCatchUp = milliseconds(7'300);
constexpr std::int64_t kFirstObserver = 100'000;  // above the numbers of all clients
constexpr std::size_t kSmallBacklogBytes = 2 << 10;
constexpr std::uint32_t kClientsPerPoller = 4;

}  // namespace

ControllerLoop::ControllerLoop(ClientContext context, const char* model)
    : ChoosingLoop(context, Pace::kSchedule) {
  context.recorder.history().meta.semantics = model;
  manage_own_token(context_, space_name());
}

client::NamespaceOptions ControllerLoop::namespace_options() const {
  client::NamespaceOptions options{.name = space_name(), .backlog_bytes = kSmallBacklogBytes};
  const std::vector<Server>& servers = context_.servers;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    options.controller.members.push_back(servers[(context_.slot.id + i) % servers.size()].address);
  }
  options.controller.token = own_secret(context_);
  options.controller.attempt = milliseconds(context_.slot.spec.attempt_ms.low);
  if (context_.slot.id % kClientsPerPoller == 0) options.sync = client::Sync::kPolling;
  return options;
}

std::string ControllerLoop::cache_name() const {
  return "cache" + std::to_string(context_.slot.id) + "." +
         std::to_string(context_.world.incarnation.value);
}

std::vector<std::string> ControllerLoop::all_keys() const {
  std::vector<std::string> keys;
  while (std::ssize(keys) < context_.slot.spec.keys.low) keys.push_back(key_name(keys.size() + 1));
  return keys;
}

bool ControllerLoop::draw_read(std::uint64_t n) {
  const auto reads = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
  return context_.random.chance(key_for("workload.kind", n), reads);
}

std::int64_t ControllerLoop::padded_value(std::uint64_t n) const {
  return with_padding(unique_value(n), context_.slot.padding());
}

void ControllerLoop::wait_for_caches(Yield& yield) { sleep(yield, kCachesCatchUp); }

std::size_t ControllerLoop::invoked(Function function, const std::string& key, Values arguments) {
  return context_.recorder.invoked(context_.slot.id, function, key, std::move(arguments));
}

void ControllerLoop::answered(std::size_t index, const Answer& answer, const Values& results,
                              const std::string& server) {
  checker::Operation operation;
  if (answer.ok()) {
    operation.outcome = checker::Outcome::kOk;
    operation.results = results;
    operation.revision = static_cast<std::int64_t>(answer.revision.value);
  } else if (answer.ending != client::Ending::kUnknown) {
    operation.outcome = checker::Outcome::kFail;
  }
  operation.set_server(server);
  operation.set_note(answer.problem);
  context_.recorder.answered(index, std::move(operation));
}

void ControllerLoop::observe(Function function, const std::string& key, Values results,
                             Revision revision, const std::string& server, Values arguments) {
  const std::int64_t process = kFirstObserver + context_.slot.id;
  answered(context_.recorder.invoked(process, function, key, std::move(arguments)),
           {.revision = revision}, results, server);
}

ControllerLoop::Answer ControllerLoop::get_number(Yield& yield, client::CachedNamespace& space,
                                                  const std::string& key,
                                                  const std::string& server) {
  const std::size_t index = invoked(Function::kGet, key);
  const Answer answer = space.get(yield, key, deadline());
  answered(index, answer, {decode_number(answer.value)}, server);
  return answer;
}

ControllerLoop::Answer ControllerLoop::put_number(Yield& yield, client::CachedNamespace& space,
                                                  const std::string& key,
                                                  std::optional<std::int64_t> number) {
  client::KeyWrite write{key};
  if (number) write.value = encode_number(*number);
  const std::size_t index =
      number ? invoked(Function::kPut, key, {*number}) : invoked(Function::kDelete, key);
  const Answer answer = space.write(yield, {write}, deadline());
  answered(index, answer);
  return answer;
}

}  // namespace plumbline::scenarios
