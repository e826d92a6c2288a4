#include "nodes/replica/connection.h"

#include <array>
#include <utility>

#include "network/wire/frame.h"
#include "nodes/fiber/wait_for_room.h"
#include "nodes/replica/port_observer.h"
#include "nodes/world/stall_limit.h"

namespace plumbline::replica {
namespace {

constexpr std::size_t kFrameReadBytes = 4096;
constexpr std::size_t kFrameWriteBytes = 64u << 10;
// Within a request, and until the client has read more of a reply.
constexpr Duration kFrameSilence = seconds(60);
// As many of these as a connection may owe fit into its buffer.
constexpr std::size_t kTinyFrameBytes = MemoryBudget::kBufferBytes / Connection::kOwedMax;
// Beyond this, one client's further replies leave the room to other clients.
constexpr std::size_t kUnreadReplyBytesMax = 4u << 20;

}  // namespace

Connection::Connection(std::unique_ptr<Stream> stream, Place place)
    : place_(std::move(place)), stream_(std::move(stream)) {}

void Connection::serve(World& world, std::unique_ptr<Stream> stream, Handler handler, Place place,
                       Bytes received) {
  const auto self = std::make_shared<Connection>(std::move(stream), std::move(place));
  self->world_ = &world;
  world.tasks.spawn("client requests", [self, handler = std::move(handler),
                                        received = std::move(received)](Yield& yield) mutable {
    read_requests(yield, self, handler, received);
    self->request_room_ = nullptr;
    self->replies_.close();
    self->work_.set();
  });
  world.tasks.spawn("client replies", [self](Yield& yield) { self->write_replies(yield); });
}

void Connection::read_requests(Yield& yield, const std::shared_ptr<Connection>& self,
                               Handler& handler, BytesView received) {
  wire::FrameReader frames;
  frames.feed(received);
  while (const std::optional<Bytes> request = self->read_request(yield, frames)) {
    ++self->owed_;
    handler(self, *request);
    self->request_room_ = nullptr;
  }
}

std::optional<Bytes> Connection::read_request(Yield& yield, wire::FrameReader& frames) {
  const auto admit = [&](std::size_t bytes) {
    request_room_ = wait_for_room(yield, *world_, MemoryUse::kRequest, bytes);
  };
  wait_until_owing(yield, kOwedMax - 1);
  std::array<char, kFrameReadBytes> chunk;
  for (;;) {
    Result<std::optional<Bytes>> request = frames.next();
    if (!request) {
      stream_->reset();
      return std::nullopt;
    }
    if (request->has_value()) {
      if (request_room_) frames.shrink();
      if (!request_room_ && owed_ != 0 && (*request)->size() > kTinyFrameBytes)
        admit((*request)->size());
      return std::move(*request);
    }
    // A client that only announces a frame gets no room.
    if (!request_room_ && frames.buffered() >= MemoryBudget::kBufferBytes) {
      admit(frames.length());
      frames.reserve(chunk.size());
    }
    std::optional<StallLimit> limit;
    if (frames.buffered() != 0)
      limit.emplace(*world_, *stream_, place_.get(), Stall::kSending, kFrameSilence);
    const Result<std::size_t> got = stream_->read(yield, chunk);
    if (!got) return std::nullopt;
    if (*got == 0) break;
    frames.feed({chunk.data(), *got});
  }
  wait_until_owing(yield, 0);
  return std::nullopt;
}

// Nothing is waited for once answers cannot be written any more: the stream then ends as well.
void Connection::wait_until_owing(Yield& yield, std::size_t most) {
  while (owed_ > most && !replies_.closed()) {
    owes_less_.clear();
    owes_less_.wait(yield);
  }
}

void Connection::write_replies(Yield& yield) {
  while (!replies_.closed() || !replies_.empty()) {
    work_.clear();
    if (const std::optional<HeldBytes> reply = replies_.try_pop()) {
      if (!write(yield, reply->bytes)) break;
      unread_ -= reply->bytes.size();
      --owed_;
      owes_less_.set();
    } else {
      repeat_next();
      work_.wait(yield);
    }
  }
  replies_.close();
  postponed_.clear();
  while (replies_.try_pop()) continue;
  owes_less_.set();
  stream_->finish_writing();
}

bool Connection::write(Yield& yield, BytesView bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += kFrameWriteBytes) {
    const StallLimit limit(*world_, *stream_, place_.get(), Stall::kReading, kFrameSilence);
    if (!stream_->write(yield, bytes.substr(at, kFrameWriteBytes))) return false;
  }
  return true;
}

void Connection::repeat_next() {
  if (postponed_.empty() || is_repeating_) return;
  Postponed& first = postponed_.front();
  if (!first.room)
    first.room = memory_of(*world_)->ask(MemoryUse::kAnswer, first.bytes, [this] { work_.set(); });
  if (!first.room->granted()) return;
  Postponed next = std::move(first);
  postponed_.pop_front();
  is_repeating_ = true;
  next.repeat(std::move(next.room));
}

bool Connection::needs_room(std::size_t reply_bytes) const {
  return world_ != nullptr && reply_bytes > kTinyFrameBytes &&
         unread_ + reply_bytes > MemoryBudget::kBufferBytes;
}

void Connection::reply(wire::ClientReply reply) { reply_or_repeat(std::move(reply), nullptr, {}); }

void Connection::reply_or_repeat(wire::ClientReply reply, Room room,
                                 UniqueFunction<void(Room)> repeat) {
  if (room) is_repeating_ = false;
  const std::size_t size = reply.ByteSizeLong();
  if (replies_.closed() || !needs_room(size)) return queue(std::move(reply), nullptr);
  if (room && !room->try_resize(size)) room = nullptr;
  if (!room && !repeat) room = memory_of(*world_)->count(MemoryUse::kAnswer, size);
  if (!room && postponed_.empty() && unread_ < kUnreadReplyBytesMax)
    room = memory_of(*world_)->try_take(MemoryUse::kAnswer, size);
  if (room) return queue(std::move(reply), std::move(room));
  // The numbers in the reply may grow meanwhile.
  postponed_.push_back({size + kTinyFrameBytes, std::move(repeat)});
  work_.set();
}

void Connection::queue(wire::ClientReply reply, Room room) {
  if (observer_) observer_->end(reply);
  if (replies_.closed()) return;
  reply.set_version(1);
  Bytes bytes = wire::frame(reply.SerializeAsString());
  unread_ += bytes.size();
  replies_.push({std::move(bytes), std::move(room)});
  work_.set();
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
