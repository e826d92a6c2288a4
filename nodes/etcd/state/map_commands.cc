#include "nodes/etcd/state/map_commands.h"

#include <utility>

#include "nodes/replica/state_machine.h"

namespace plumbline::etcd {
namespace {

using replica::Command;
using replica::CommandKind;

template <class Response, class Request>
Response apply(mvcc::Store& store, Request request) {
  auto answer = store.apply({std::move(request)});
  return std::get<Response>(std::get<mvcc::OperationResponse>(std::move(answer)).response);
}

machine::Answer put(mvcc::Store& store, Bytes key, Bytes value) {
  mvcc::PutRequest request{.key = std::move(key), .value = std::move(value)};
  return {.revision = apply<mvcc::PutResponse>(store, std::move(request)).revision};
}

}  // namespace

machine::Answer get(mvcc::Store& store, BytesView key) {
  mvcc::RangeRequest request{.keys = {Bytes(key), {}}};
  auto found = apply<mvcc::RangeResponse>(store, std::move(request));
  machine::Answer answer{.revision = found.revision};
  if (!found.kvs.empty()) answer.value = std::move(found.kvs.front().value);
  return answer;
}

machine::Answer execute(mvcc::Store& store, const Command& command) {
  if (command.kind == CommandKind::kPut) return put(store, command.key, command.value);
  if (command.kind == CommandKind::kDelete) {
    mvcc::DeleteRequest request{.keys = {command.key, {}}};
    return {.revision = apply<mvcc::DeleteResponse>(store, std::move(request)).revision};
  }
  machine::Answer present = get(store, command.key);
  if (command.kind == CommandKind::kCompareAndSwap) {
    if (present.value == command.expected) return put(store, command.key, command.value);
    present.outcome = machine::Outcome::kMismatch;
    return present;
  }
  Bytes value = std::move(present.value).value_or(Bytes());
  if (value.size() + command.value.size() > replica::StateMachine::kValueBytesMax) {
    return {.outcome = machine::Outcome::kInvalid, .revision = present.revision};
  }
  return put(store, command.key, value.append(command.value));
}

}  // namespace plumbline::etcd
