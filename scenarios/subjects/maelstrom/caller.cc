#include "scenarios/subjects/maelstrom/caller.h"

#include "sim/linux/inputs/secrets.h"

namespace plumbline::programs {

// A client that has restarted must not use its former ids again.
Caller::Caller(World& world, ProgramCluster& cluster)
    : world_(world),
      cluster_(cluster),
      last_id_(std::int64_t{10'000'000} * (world.incarnation.value - 1)) {
  world.transport.set_receiver([this](NodeId from, BytesView line) { receive(from, line); });
}

std::optional<Json> Caller::call(Yield& yield, NodeId node, Json request) {
  const sim::Simulation& simulation = cluster_.simulation();
  request["msg_id"] = ++last_id_;
  type_ = text_in(request, "type");
  is_waiting_ = true;
  answered_.clear();
  cluster_.router().send(world_, {simulation.name(world_.self), simulation.name(node), request});
  const Duration timeout = milliseconds(cluster_.scenario().workloads.front().timeout_ms);
  if (!answered_.wait_until(yield, world_.tasks, world_.clock.now() + timeout)) return std::nullopt;
  return std::make_optional(answer_);
}

// Late and repeated answers are ignored, and so are messages that are no answers.
void Caller::receive(NodeId from, BytesView line) {
  Json body = parse_message(line).body;
  const std::optional<std::int64_t> id = integer_of(member(body, "in_reply_to"));
  if (!is_waiting_ || (id ? id != last_id_ : text_in(body, "type") != type_ + "_ok")) return;
  is_waiting_ = false;
  answerer_ = from;
  answer_ = std::move(body);
  if (!id) return reject_answer("it needs the msg_id of the request as in_reply_to");
  answered_.set();
}

void Caller::reject_answer(const std::string& advice) {
  const std::string text = "gave a wrong answer to " + type_ + " (" + excerpt_of(text_of(answer_)) +
                           "); " + inputs::masked_quotes(advice);
  cluster_.fail(world_, failure_of(cluster_.simulation().name(answerer_), {"protocol", text}, ""));
}

}  // namespace plumbline::programs
