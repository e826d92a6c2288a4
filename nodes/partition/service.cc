#include "nodes/partition/service.h"

#include <algorithm>
#include <optional>

#include "nodes/base/why.h"
#include "nodes/fiber/wait_for_room.h"

namespace plumbline::partition {

using http2::GrpcCode;

namespace {

// The memory that a batch takes once it is parsed. An item may have only a few bytes.
std::size_t bytes_of_items(const http2::Call& call, const Bytes& message) {
  constexpr std::size_t kShortBatchBytes = 2048;
  if (message.size() <= kShortBatchBytes || !call.method().ends_with("/Upsert")) return 0;
  mkv::UpsertRequest batch;
  return batch.ParseFromString(message) ? pipeline::kOperationBytes * batch.items().size() : 0;
}

}  // namespace

void Service::add(const char* method, Method run) {
  server_.add("/" + rules_.name + "/" + method,
              [this, run = std::move(run)](Yield& yield, http2::ServerCall call) {
                Answer answer = answer_for_store(yield, call, run);
                if (answer.status.ok())
                  call.write(yield, std::move(answer.message), std::move(answer.room));
                return answer.status;
              });
}

// Both kinds of response have the store in the same fields, which Protobuf reads also at the end.
Service::Answer Service::answer_for_store(Yield& yield, http2::ServerCall& call,
                                          const Method& run) {
  forwarded_.erase(&yield);
  if (rules_.needs_token || http2::find(call.metadata(), kStoreField) == nullptr)
    return admit(yield, call, run);
  const replica::Group& registry = *context_.node.group(kRegistryGroup);
  mkv::Response own;
  own.set_store(registry.identity().value);
  own.set_is_on_purpose(registry.is_on_purpose());
  if (registry.is_other_store(store_in(call.metadata()))) return own;
  if (http2::find(call.metadata(), kForwardField) != nullptr) forwarded_.insert(&yield);
  Answer answer = admit(yield, call, run);
  forwarded_.erase(&yield);
  own.AppendToString(&answer.message);
  return answer;
}

// Calls that are refused do not count for the rate, so that a flood locks nobody out after its end.
Service::Answer Service::admit(Yield& yield, http2::ServerCall& call, const Method& run) {
  if (rules_.needs_token && !router_.has_token(call.metadata())) {
    return {GrpcCode::kUnauthenticated,
            "the token is missing or wrong; send the secret of the node's --admin-token-file"};
  }
  http2::RateLimit counted = rate_;
  if (!counted.allow(context_.world.clock.now())) {
    return {GrpcCode::kResourceExhausted, rules_.name + " takes " +
                                              std::to_string(rules_.rate.per_second) +
                                              because(why::kRate, " calls a second; try again")};
  }
  rate_ = counted;
  const std::optional<Bytes> message = call.read(yield);
  if (!message) return invalid("the call has no request");
  if (message->size() > pipeline::kRequestBytesMax) {
    return invalid(because(why::kByModel, "the request has " + std::to_string(message->size()) +
                                              " bytes; the limit is " +
                                              std::to_string(pipeline::kRequestBytesMax)));
  }
  Room room;
  if (const std::size_t bytes = bytes_of_items(call, *message)) {
    const std::size_t most = memory_of(context_.world)->share(MemoryUse::kAnswer) / 8 * 7;
    room = wait_for_room(yield, context_.world, MemoryUse::kAnswer, std::min(bytes, most),
                         call.deadline());
    if (!room || call.over()) return no_room();
  }
  return run(yield, *message, limit_of(context_, call, rules_.time_max));
}

Service::Answer Service::no_room() {
  return {
      GrpcCode::kResourceExhausted,
      because(
          why::kMemoryFull,
          "nothing was done, because the requests of other clients fill the memory; try again")};
}

Service::Answer Service::failure_of(const mkv::Reply& reply) {
  switch (reply.fate()) {
    case mkv::Reply::INVALID: return invalid(reply.detail());
    case mkv::Reply::EXHAUSTED: return {GrpcCode::kResourceExhausted, reply.detail()};
    case mkv::Reply::ELSEWHERE:
      return {
          GrpcCode::kFailedPrecondition,
          because(
              why::kNoMajority,
              "nothing was done, because the node or the majority that is needed does not answer")};
    default:
      return {
          GrpcCode::kDeadlineExceeded,
          because(
              why::kLate,
              "the request was not confirmed in time; a change may have taken effect, or may yet")};
  }
}

}  // namespace plumbline::partition
