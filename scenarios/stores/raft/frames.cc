#include "scenarios/stores/raft/frames.h"

#include <array>
#include <memory>
#include <string>
#include <utility>

#include "network/wire/frame.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/marks.h"
#include "nodes/client/channel.h"
#include "nodes/fiber/sync.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

// Shared with a fiber of its own, so that the deadline holds whatever that waits for.
struct FrameExchange {
  void run(Yield& yield, Streams& streams, const Address& address) {
    const auto stream = streams.connect(yield, address);
    if (!stream) return;
    marks::name_call(address.host, "frames");
    if (!(*stream)->write(yield, sent)) return;
    (*stream)->finish_writing();
    std::array<char, 4096> chunk;
    for (;;) {
      const Result<std::size_t> got = (*stream)->read(yield, chunk);
      if (!got || *got == 0) return;
      received.feed({chunk.data(), *got});
    }
  }

  Bytes sent;
  wire::FrameReader received;
  fiber::Event ended;
};

}  // namespace

wire::ClientRequest empty_request() {
  wire::ClientRequest request;
  request.set_version(1);
  request.set_group(1);
  return request;
}

std::vector<wire::ClientReply> exchange_frames(Yield& yield, const ClientContext& context,
                                               const Server& server,
                                               std::vector<wire::ClientRequest> requests,
                                               Duration longer) {
  World& world = context.world;
  const auto exchange = std::make_shared<FrameExchange>();
  for (std::size_t i = 0; i < requests.size(); ++i) {
    requests[i].set_id(i + 1);
    client::mark_request(&requests[i], server, requests[i]);
    exchange->sent += wire::frame(requests[i].SerializeAsString());
  }
  const TaskId task = world.tasks.spawn("frames", [exchange, &world, server](Yield& own) {
    exchange->run(own, world.streams, server.address);
    exchange->ended.set();
  });
  const Instant deadline =
      world.clock.now() + milliseconds(context.slot.spec.attempt_ms.low) + longer;
  if (!exchange->ended.wait_until(yield, world.tasks, deadline)) world.tasks.cancel(task);
  std::vector<wire::ClientReply> replies(requests.size());
  for (;;) {
    const auto payload = exchange->received.next();
    if (payload && !payload->has_value()) break;
    wire::ClientReply reply;
    const bool is_reply = payload && reply.ParseFromString(**payload);
    const std::size_t at = reply.id() - 1;
    if (!is_reply || at >= replies.size() || replies[at].id() != 0) {
      context.recorder.object("one-reply", name_of(server.node) + " sends a frame with the id " +
                                               std::to_string(reply.id()) +
                                               ", which answers no open request");
      break;
    }
    client::mark_reply(&requests[at], reply);
    replies[at] = std::move(reply);
  }
  // A burst may need longer than one attempt. Its sender judges the missing replies.
  for (const wire::ClientRequest& request : requests)
    marks::end_request(&request, marks::Answer::kNone);
  return replies;
}

}  // namespace plumbline::scenarios
