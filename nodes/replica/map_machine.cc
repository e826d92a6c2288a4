#include "nodes/replica/map_machine.h"

#include "nodes/machine/memory_capture.h"
#include "nodes/replica/codec.h"

namespace plumbline::replica {
namespace {

// Limits of one command. By appends a value grows beyond: up to StateMachine::kValueBytesMax.
constexpr std::size_t kKeyBytesMax = 4096;
constexpr std::size_t kValueBytesMax = 1 << 20;

std::string too_long(const char* what, std::size_t bytes, std::size_t most) {
  return std::string(what) + " has " + std::to_string(bytes) + " bytes; the limit is " +
         std::to_string(most);
}

}  // namespace

std::unique_ptr<machine::Machine> make_map() { return std::make_unique<MapMachine>(); }

Status MapMachine::load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) {
  Result<machine::MemoryState> state = machine::load_state(yield, from);
  if (!state) return state.error();
  map_ = StateMachine(std::move(*state));
  return {};
}

std::optional<std::string> refusal_of_command(BytesView bytes) {
  const std::optional<Command> command = decode_command(bytes);
  if (!command) return "unknown operation; update this server if the client is newer";
  if (command->kind == CommandKind::kOpenSession) return std::nullopt;
  if (command->key.empty()) return "the key is empty; a key has at least 1 byte";
  if (command->key.size() > kKeyBytesMax) {
    return too_long("the key", command->key.size(), kKeyBytesMax);
  }
  if (command->value.size() > kValueBytesMax) {
    return too_long("the value", command->value.size(), kValueBytesMax);
  }
  if (command->expected && command->expected->size() > kValueBytesMax) {
    return too_long("the expected value", command->expected->size(), kValueBytesMax);
  }
  if (command->session && !command->sequence) {
    return "the command has number 0 in session " + std::to_string(command->session.value) +
           "; number commands from 1";
  }
  return std::nullopt;
}

bool map_command_frees_space(BytesView bytes) {
  const std::optional<Command> command = decode_command(bytes);
  return command &&
         (command->kind == CommandKind::kDelete || command->kind == CommandKind::kOpenSession);
}

Result<Answer> MapMachine::apply(Yield& /*yield*/, LogIndex index, BytesView bytes) {
  const std::optional<Command> command = decode_command(bytes);
  if (!command)
    return Error{Errc::kInvalid, "unknown command; start the version of the program that wrote it"};
  for (const std::weak_ptr<Frozen>& one : frozen_) {
    if (const auto reader = one.lock()) reader->keep(map_.values(), command->key);
  }
  return map_.apply(index, *command);
}

std::shared_ptr<MapMachine::Frozen> MapMachine::freeze() {
  std::erase_if(frozen_, [](const auto& one) { return one.expired(); });
  auto reader = std::make_shared<Frozen>();
  frozen_.push_back(reader);
  return reader;
}

void MapMachine::read(BytesView request, Answered done) {
  done(Answer{.revision = map_.revision(), .value = map_.get(Bytes(request))});
}

Result<std::shared_ptr<machine::Capture>> MapMachine::capture(Yield& /*yield*/) {
  return machine::capture_of(map_);
}

}  // namespace plumbline::replica
