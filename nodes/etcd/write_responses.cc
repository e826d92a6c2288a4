#include "nodes/etcd/write_responses.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "nodes/base/why.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/range_response.h"
#include "nodes/fiber/wait_for_room.h"

namespace plumbline::etcd {
namespace {

// What mvcc::Store::measure() counts for one key, at most, as a multiple of its size.
constexpr std::uint64_t kCopiesOfKeyMax = 4;

// Clients repeat no call after this code, and do not take it for a refusal.
WriteResponses::Filled without_response(const replica::Reply& reply, const char* problem) {
  return {{http2::GrpcCode::kUnknown,
           "the write has taken effect at revision " + std::to_string(reply.answer.revision.value) +
               because(why::kHindered, ", but its response ") + problem}};
}

}  // namespace

std::uint64_t WriteResponses::bytes_max() const {
  return response_limit(*memory_of(world_), limits_.response_bytes);
}

bool WriteResponses::may_be_too_large(const Review& reviewed) const {
  return reviewed.keys_max >
         bytes_max() / kCopiesOfKeyMax / std::max<std::size_t>(limits_.bytes, 1);
}

http2::GrpcStatus WriteResponses::check(Yield& yield, const Request& request) const {
  const Machine& machine = machine_of(group_);
  // The size must not reveal keys that the caller may not read. The log denies such a request.
  mvcc::MemoryBackend no_records;
  const mvcc::Store no_leases(no_records);
  const access::Caller caller = decode_origin(request.origin).caller;
  if (check_permissions(machine.accounts(), caller, request, &no_leases)) return {};
  const std::uint64_t most = bytes_max();
  std::uint64_t bytes = 0;
  const Status shown = machine.show(yield, [&](const mvcc::Store& store, const mvcc::Backend&) {
    bytes = measure(store, request, most);
  });
  if (!shown) {
    group_.report_damage(shown.error());
    return {http2::GrpcCode::kUnavailable, because(why::kDiskFailed, "the history cannot be read")};
  }
  if (bytes <= most) return {};
  http2::GrpcStatus refusal = grpc_status(mvcc::Refusal::kResponseTooLarge);
  refusal.message += ": the keys that this write returns or keeps need more than the " +
                     std::to_string(most >> 10) +
                     " KiB that --memory-mib-max allows; nothing was changed. Split the write, or"
                     " read the keys separately";
  return refusal;
}

Result<mvcc::Answer<Bytes>> WriteResponses::read(Yield& yield, const replica::Reply& reply,
                                                 const HistoryPin* pin, std::uint64_t bytes) const {
  mvcc::Answer<Bytes> response;
  const auto read_from = [&](const mvcc::Backend& backend, std::int64_t compacted) {
    response = fill_outline(backend, compacted, *reply.answer.value, {bytes, bytes});
  };
  while (pin != nullptr && pin->state.index < reply.index) pin = pin->next.get();
  Status shown;
  if (pin != nullptr) {
    const FrozenState& state = pin->state;
    const fiber::Lock lock(pin->reading, yield);
    world_.workers.run_for_client(yield, ClientWork::kShort, {},
                                  [&] { read_from(state.records->backend(), state.compacted); });
    shown = state.records->status();
  } else {
    shown = show_on_worker(yield, world_, machine_of(group_),
                           [&](const mvcc::Store& store, const mvcc::Backend& backend) {
                             read_from(backend, store.compacted());
                           });
  }
  if (!shown) return shown.error();
  return response;
}

WriteResponses::Filled WriteResponses::fill(Yield& yield, replica::Reply& reply,
                                            const HistoryPin* pin, Instant deadline) const {
  for (std::uint64_t bytes = kDirectResponseBytes;;) {
    bytes = next_response_limit(*memory_of(world_), bytes, bytes_max());
    Room room = wait_for_room(yield, world_, MemoryUse::kAnswer, bytes, deadline);
    if (!room) return without_response(reply, "has found no memory in time");
    Result<mvcc::Answer<Bytes>> response = read(yield, reply, pin, bytes);
    if (!response) {
      group_.report_damage(response.error());
      return without_response(reply, "cannot be read");
    }
    if (auto* const whole = std::get_if<Bytes>(&*response)) {
      room->resize(whole->size());
      reply.answer.value = std::move(*whole);
      return {.room = std::move(room)};
    }
    if (std::get<mvcc::Refusal>(*response) == mvcc::Refusal::kCompacted) {
      return without_response(reply, "needs a revision that has been compacted");
    }
    if (bytes == bytes_max()) return without_response(reply, "is too large for --memory-mib-max");
  }
}

void WriteResponses::fill_for_first_protocol(Yield& yield, std::vector<replica::Reply>& replies,
                                             Instant deadline) const {
  if (group_.protocol() > raft::kFirstProtocol) return;
  std::uint64_t bytes = 0;
  for (replica::Reply& reply : replies) {
    if (!is_outline(reply.answer)) continue;
    if (bytes < bytes_max() && fill(yield, reply, nullptr, deadline).status.ok()) {
      bytes += reply.answer.value->size();
    } else {
      reply = {.how = replica::Ended::kUnknown};
    }
  }
}

}  // namespace plumbline::etcd
