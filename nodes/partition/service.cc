#include "nodes/partition/service.h"

#include <optional>

namespace plumbline::partition {

using http2::GrpcCode;

void Service::add(const char* method, Method run) {
  server_.add("/" + rules_.name + "/" + method,
              [this, run = std::move(run)](Yield& yield, http2::ServerCall call) {
                Answer answer = admit(yield, call, run);
                if (answer.status.ok())
                  call.write(yield, std::move(answer.message), std::move(answer.room));
                return answer.status;
              });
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
                                              " calls a second; try again"};
  }
  rate_ = counted;
  const std::optional<Bytes> message = call.read(yield);
  if (!message) return invalid("the call has no request");
  if (message->size() > pipeline::kRequestBytesMax) {
    return invalid("the request has " + std::to_string(message->size()) + " bytes; the limit is " +
                   std::to_string(pipeline::kRequestBytesMax));
  }
  return run(yield, *message, limit_of(context_, call, rules_.time_max));
}

Service::Answer Service::failure_of(const mkv::Reply& reply) {
  switch (reply.fate()) {
    case mkv::Reply::INVALID: return invalid(reply.detail());
    case mkv::Reply::EXHAUSTED: return {GrpcCode::kResourceExhausted, reply.detail()};
    case mkv::Reply::ELSEWHERE:
      return {GrpcCode::kFailedPrecondition,
              "nothing was done, because the node or the majority that is needed does not answer"};
    default:
      return {GrpcCode::kDeadlineExceeded,
              "the request was not confirmed in time; a change may have taken effect, or may yet"};
  }
}

}  // namespace plumbline::partition
