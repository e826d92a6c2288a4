#include "scenarios/testbed/requests.h"

#include <array>
#include <memory>
#include <utility>

#include "nodes/fiber/sync.h"

namespace plumbline::testbed {
namespace {

Result<std::string> read_to_end(Yield& yield, Stream& stream) {
  std::string text;
  std::array<char, 1024> piece;
  for (;;) {
    const Result<std::size_t> got = stream.read(yield, piece);
    if (!got) return got.error();
    if (*got == 0) return text;
    text.append(piece.data(), *got);
  }
}

// `answer` says at any time what would be known if the call ended there.
void exchange(Yield& yield, Streams& streams, const Address& server, std::string_view request,
              Answer& answer) {
  const auto stream = streams.connect(yield, server);
  if (!stream) return;
  answer.outcome = checker::Outcome::kUnknown;
  if (!(*stream)->write(yield, request)) return;
  (*stream)->finish_writing();
  Result<std::string> text = read_to_end(yield, **stream);
  if (text) answer = {.outcome = checker::Outcome::kOk, .text = std::move(*text)};
}

void answer_one(Yield& yield, Stream& stream, const Answerer& answerer) {
  const Result<std::string> request = read_to_end(yield, stream);
  if (request && stream.write(yield, answerer(yield, *request))) stream.finish_writing();
}

void accept_all(Yield& yield, World& world, const Address& address,
                const std::function<void(std::unique_ptr<Stream>)>& serve) {
  const auto listener = world.streams.listen(address);
  if (!listener) return world.tasks.halt("cannot listen: " + listener.error().message());
  for (;;) {
    auto stream = (*listener)->accept(yield);
    if (!stream) return world.tasks.halt("cannot accept: " + stream.error().message());
    serve(std::move(*stream));
  }
}

}  // namespace

Answer ask(Yield& yield, World& world, const Address& server, std::string_view request) {
  struct Call {
    Answer answer{.outcome = checker::Outcome::kFail, .text = {}};
    fiber::Event ended;
  };
  const auto call = std::make_shared<Call>();
  // In a task of its own, so that the time limit holds whatever the exchange waits for.
  const TaskId task = world.tasks.spawn(
      "request", [call, &world, server, request = std::string(request)](Yield& own) {
        exchange(own, world.streams, server, request, call->answer);
        call->ended.set();
      });
  if (!call->ended.wait_until(yield, world.tasks, world.clock.now() + kAnswerWithin)) {
    world.tasks.cancel(task);
  }
  return call->answer;
}

void answer_requests(Yield& yield, World& world, const Address& address, const Answerer& answerer) {
  accept_all(yield, world, address,
             [&](std::unique_ptr<Stream> stream) { answer_one(yield, *stream, answerer); });
}

void answer_requests_concurrently(Yield& yield, World& world, const Address& address,
                                  const Answerer& answerer) {
  const auto shared = std::make_shared<Answerer>(answerer);
  accept_all(yield, world, address, [&](std::unique_ptr<Stream> stream) {
    world.tasks.spawn("answer", [shared, stream = std::move(stream)](Yield& own) {
      answer_one(own, *stream, *shared);
    });
  });
}

}  // namespace plumbline::testbed
