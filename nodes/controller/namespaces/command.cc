#include "nodes/controller/namespaces/command.h"

#include <algorithm>
#include <utility>

#include "network/controller/commands.pb.h"
#include "nodes/base/utf8.h"

namespace plumbline::namespaces {
namespace {

constexpr std::uint32_t kCommandVersion = 2;
constexpr auto kLastType = static_cast<std::uint32_t>(Type::kBytes);
constexpr auto kLastKind = static_cast<std::uint32_t>(Command::Kind::kTick);

Problem too_long(const std::string& what, std::size_t size, const char* unit, std::size_t most) {
  return {true, what + " has " + std::to_string(size) + " " + unit + "; the limit is " +
                    std::to_string(most)};
}

std::optional<Problem> problem_of_item(const Item& item) {
  if (auto problem = problem_of_name("key", item.key)) return problem;
  if (item.ttl_ms < 0 || item.ttl_ms > kTtlMsMax) {
    return Problem{false, "the TTL of key " + item.key + " is negative, or more than 31 years"};
  }
  if (!item.value) return std::nullopt;
  if (item.value->data.size() > kValueBytesMax) {
    return too_long("the value of key " + item.key, item.value->data.size(), "bytes",
                    kValueBytesMax);
  }
  const auto problem = problem_of(*item.value);
  if (!problem) return std::nullopt;
  return Problem{false, "the value of key " + item.key + " is no " + name_of(item.value->type) +
                            ": " + *problem};
}

void to_wire(const Item& item, wire::Write& message) {
  message.set_key(item.key);
  if (item.value) {
    message.set_type(static_cast<std::uint32_t>(item.value->type));
    message.set_value(item.value->data);
  }
  message.set_ttl_ms(item.ttl_ms);
  if (item.delta) message.set_delta(*item.delta);
  if (item.restore) message.set_restore(item.restore->value);
  if (item.if_revision) message.set_if_revision(item.if_revision->value);
  message.set_if_exists(item.if_exists);
  if (item.expected) message.set_expected(*item.expected);
}

Item take_item(wire::Write& message) {
  Item item{.key = std::move(*message.mutable_key()),
            .ttl_ms = message.ttl_ms(),
            .if_exists = message.if_exists()};
  if (message.has_value()) {
    item.value = Value{static_cast<Type>(message.type()), std::move(*message.mutable_value())};
  }
  if (message.has_delta()) item.delta = message.delta();
  if (message.has_restore()) item.restore = Revision(message.restore());
  if (message.has_if_revision()) item.if_revision = Revision(message.if_revision());
  if (message.has_expected()) item.expected = std::move(*message.mutable_expected());
  return item;
}

void to_wire(const access::Token& token, wire::Token& message) {
  message.set_name(token.name);
  message.set_digest(token.digest);
  for (const access::Permission& permission : token.permissions) {
    wire::Permission& one = *message.add_permissions();
    one.set_key(permission.keys.key);
    one.set_end(permission.keys.end);
    one.set_read(permission.read);
    one.set_write(permission.write);
  }
}

access::Token from_wire(const wire::Token& message) {
  access::Token token{.name = message.name(), .digest = message.digest()};
  for (const wire::Permission& one : message.permissions()) {
    token.permissions.push_back({{one.key(), one.end()}, one.read(), one.write()});
  }
  return token;
}

void to_wire(const Tick& tick, wire::Tick& message) {
  message.set_leader(tick.leader.value);
  message.set_address(tick.address);
  message.set_history_age(tick.history_age.ns);
  message.set_history_bytes(tick.history_bytes);
}

Tick from_wire(const wire::Tick& message) {
  return {ReplicaId(message.leader()), message.address(), nanoseconds(message.history_age()),
          message.history_bytes()};
}

}  // namespace

bool only_deletes(const Command& command) {
  const auto deletes = [](const Item& item) { return !item.value && !item.delta && !item.restore; };
  return command.kind == Command::Kind::kWrite && std::ranges::all_of(command.writes, deletes);
}

bool is_allowed(const Command& command, const access::Rights& rights) {
  if (command.caller.empty()) return true;
  const access::Token* const token = rights.find(command.caller);
  if (token == nullptr) return false;
  if (command.kind != Command::Kind::kWrite) return command.kind == Command::Kind::kOpenSession;
  const KeyRange space{.key = command.space};
  const bool reads = std::any_of(command.writes.begin(), command.writes.end(),
                                 [](const Item& item) { return item.reads(); });
  return token->allows(access::Right::kWrite, space) &&
         (!reads || token->allows(access::Right::kRead, space));
}

machine::Answer to_answer(const Outcome& outcome) {
  const bool is_done = outcome.verdict == Verdict::kDone;
  return {.outcome = is_done ? machine::Outcome::kOk : machine::Outcome::kInvalid,
          .revision = outcome.revision,
          .value = static_cast<char>(outcome.verdict) + outcome.text};
}

Outcome outcome_of(const machine::Answer& answer) {
  if (!answer.value || answer.value->empty()) return {.revision = answer.revision};
  return {static_cast<Verdict>(answer.value->front()), answer.value->substr(1), answer.revision};
}

std::optional<Problem> problem_of_name(const char* what, std::string_view name) {
  if (name.empty()) return Problem{false, std::string(what) + " required: it is empty"};
  if (name.size() > kNameBytesMax) {
    return too_long(std::string("the ") + what, name.size(), "bytes", kNameBytesMax);
  }
  // SQLite ends some texts at a NUL.
  if (is_utf8(name) && name.find('\0') == name.npos) return std::nullopt;
  return Problem{false, std::string("the ") + what + " is not valid UTF-8, or has a NUL character"};
}

// UTF-8 has no byte 0xff.
KeyRange names_with(std::string_view prefix) { return {Bytes(prefix), Bytes(prefix) + '\xff'}; }

std::optional<Problem> problem_of(const Command& command) {
  if (command.kind == Command::Kind::kPutToken || command.kind == Command::Kind::kRevokeToken) {
    return problem_of_name("name", command.token.name);
  }
  if (command.kind != Command::Kind::kWrite) return std::nullopt;
  if (auto problem = problem_of_name("namespace", command.space)) return problem;
  if (command.writes.size() > kItemsMax) {
    return too_long("the batch", command.writes.size(), "items", kItemsMax);
  }
  if (repeated_name_bytes(command) > kRepeatedNameBytesMax) {
    Problem problem = too_long("the name of the namespace, counted once for each item,",
                               repeated_name_bytes(command), "bytes", kRepeatedNameBytesMax);
    problem.text += "; split the batch";
    return problem;
  }
  for (const Item& item : command.writes) {
    if (auto problem = problem_of_item(item)) return problem;
  }
  return std::nullopt;
}

Bytes encode(const Command& command) {
  wire::Command message;
  message.set_version(kCommandVersion);
  message.set_kind(static_cast<std::uint32_t>(command.kind));
  message.set_space(command.space);
  message.set_time(command.time);
  for (const Item& item : command.writes) to_wire(item, *message.add_writes());
  message.set_clock(command.clock.ns);
  if (!command.caller.empty()) message.set_caller(command.caller);
  message.set_session(command.attempt.session.value);
  message.set_sequence(command.attempt.sequence.value);
  message.set_first_unfinished(command.attempt.first_unfinished.value);
  message.set_nonce(command.nonce);
  if (!command.token.name.empty()) to_wire(command.token, *message.mutable_token());
  if (command.kind == Command::Kind::kTick) to_wire(command.tick, *message.mutable_tick());
  return message.SerializeAsString();
}

Bytes with_clock(BytesView command, Duration clock) {
  wire::Command message;
  message.set_clock(clock.ns);
  return message.SerializeAsString().insert(0, command);
}

std::optional<Command> decode_command(BytesView bytes) {
  wire::Command message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      message.version() != kCommandVersion || message.kind() > kLastKind) {
    return std::nullopt;
  }
  Command command{.kind = static_cast<Command::Kind>(message.kind()),
                  .space = std::move(*message.mutable_space()),
                  .time = message.time(),
                  .clock = nanoseconds(message.clock()),
                  .caller = message.caller(),
                  .attempt = {SessionId(message.session()), Sequence(message.sequence()),
                              Sequence(message.first_unfinished())},
                  .nonce = message.nonce(),
                  .token = from_wire(message.token()),
                  .tick = from_wire(message.tick())};
  for (wire::Write& one : *message.mutable_writes()) {
    if (one.type() > kLastType) return std::nullopt;
    command.writes.push_back(take_item(one));
  }
  return command;
}

}  // namespace plumbline::namespaces
