#include "nodes/replica/connection.h"

#include <array>
#include <utility>

#include "network/wire/frame.h"
#include "nodes/replica/port_observer.h"

namespace plumbline::replica {

Connection::Connection(std::unique_ptr<Stream> stream, Place place)
    : place_(std::move(place)), stream_(std::move(stream)) {
  if (place_) place_->on_overflow([this] { disconnect(); });
}

void Connection::serve(World& world, std::unique_ptr<Stream> stream, Handler handler, Place place,
                       Bytes received) {
  const auto self = std::make_shared<Connection>(std::move(stream), std::move(place));
  world.tasks.spawn("client requests", [self, handler = std::move(handler),
                                        received = std::move(received)](Yield& yield) mutable {
    read_requests(yield, self, handler, received);
    self->replies_.close();
  });
  world.tasks.spawn("client replies", [self](Yield& yield) { self->write_replies(yield); });
}

void Connection::read_requests(Yield& yield, const std::shared_ptr<Connection>& self,
                               Handler& handler, BytesView received) {
  wire::FrameReader frames;
  frames.feed(received);
  std::array<char, 4096> chunk;
  for (;;) {
    const Result<std::size_t> got = self->stream_->read(yield, chunk);
    if (!got) return;
    if (*got == 0) return self->wait_until_owing(yield, 0);
    frames.feed({chunk.data(), *got});
    for (;;) {
      const Result<std::optional<Bytes>> request = frames.next();
      if (!request) return self->stream_->reset();
      if (!request->has_value()) break;
      self->wait_until_owing(yield, kOwedMax - 1);
      ++self->owed_;
      handler(self, **request);
    }
  }
}

// Nothing is waited for once answers cannot be written any more: the stream then ends as well.
void Connection::wait_until_owing(Yield& yield, std::size_t most) {
  while (owed_ > most && !replies_.closed()) {
    owes_less_.clear();
    owes_less_.wait(yield);
  }
}

void Connection::write_replies(Yield& yield) {
  while (const std::optional<Bytes> bytes = replies_.pop(yield)) {
    if (!stream_->write(yield, *bytes)) break;
    set_unread(unread_ - bytes->size());
    --owed_;
    owes_less_.set();
  }
  replies_.close();
  owes_less_.set();
  stream_->finish_writing();
}

void Connection::set_unread(std::size_t bytes) {
  unread_ = bytes;
  if (place_) place_->set_unread(bytes);
}

void Connection::disconnect() {
  stream_->reset();
  replies_.close();
  while (replies_.try_pop()) continue;
}

void Connection::reply(wire::ClientReply reply) {
  if (observer_) observer_->end(reply);
  if (replies_.closed()) return;
  reply.set_version(1);
  Bytes bytes = wire::frame(reply.SerializeAsString());
  const std::size_t size = bytes.size();
  replies_.push(std::move(bytes));
  set_unread(unread_ + size);
}

wire::ClientReply reply_to(std::uint64_t request, wire::ClientReply::Result result) {
  wire::ClientReply reply;
  reply.set_id(request);
  reply.set_result(result);
  return reply;
}

wire::ClientReply invalid(std::uint64_t request, std::string why) {
  wire::ClientReply reply = reply_to(request, wire::ClientReply::INVALID);
  reply.set_detail(std::move(why));
  return reply;
}

}  // namespace plumbline::replica
