// A connection that waits holds no stack. When yield.rests() is true, a function here returns at
// once, and its task runs again from the beginning after the wait. So all progress is in members.
//
// "Room" is a share of the node's memory budget, and a "place" is one of its limited connections.
// A connection "owes" an answer for each request that it has read.

#include "nodes/replica/connection.h"

#include <array>
#include <utility>

#include "network/wire/frame.h"
#include "nodes/fiber/wait_for_room.h"
#include "nodes/replica/port_observer.h"
#include "nodes/world/stall_limit.h"

namespace plumbline::replica {
namespace {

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
  self->frames_.feed(received);
  world.tasks.spawn("client requests", [self, handler = std::move(handler)](Yield& yield) mutable {
    read_requests(yield, self, handler);
    if (yield.rests()) return;
    self->request_room_ = nullptr;
    self->cancellation_.cancel();
    self->replies_.close();
    self->work_.set();
  });
  world.tasks.spawn("client replies", [self](Yield& yield) { self->write_replies(yield); });
}

void Connection::read_requests(Yield& yield, const std::shared_ptr<Connection>& self,
                               Handler& handler) {
  while (const std::optional<Bytes> request = self->read_request(yield)) {
    ++self->owed_;
    if (self->admit(*request)) handler(self, *request);
    self->request_room_ = nullptr;
  }
}

void Connection::enter(const std::shared_ptr<Connection>& self, WriteWindow& window,
                       std::size_t bytes, Begin begin) {
  self->entering_.push_back(std::move(begin));
  window.enter(self->cancellation_, bytes, [self](WriteWindow::Pass pass) {
    Begin oldest = std::move(self->entering_.front());
    self->entering_.pop_front();
    oldest(self, std::move(pass));
  });
}

bool Connection::admit(BytesView bytes) {
  const std::optional<std::string> refusal = place_ ? place_->refusal() : std::nullopt;
  if (place_) place_->set_busy();
  if (!refusal) return true;
  wire::ClientRequest request;
  if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) stream_->reset();
  if (request.has_status()) return true;
  wire::ClientReply refused = reply_to(request.id(), wire::ClientReply::OVERLOADED);
  refused.set_detail(*refusal);
  reply(std::move(refused));
  return false;
}

std::optional<Bytes> Connection::read_request(Yield& yield) {
  const auto take_room = [&](std::size_t bytes) {
    request_room_ = wait_for_room(yield, *world_, MemoryUse::kRequest, bytes);
  };
  std::array<char, MemoryBudget::kBufferBytes> chunk;
  while (owes_at_most(yield, has_all_requests_ ? 0 : kOwedMax - 1) && !has_all_requests_) {
    Result<std::optional<Bytes>> request = frames_.next();
    if (!request) {
      stream_->reset();
      break;
    }
    if (request->has_value()) {
      if (request_room_) frames_.shrink();
      if (!request_room_ && owed_ != 0 && (*request)->size() > kTinyFrameBytes)
        take_room((*request)->size());
      return std::move(*request);
    }
    // A client that only announces a frame gets no room.
    if (!request_room_ && frames_.buffered() >= MemoryBudget::kBufferBytes) {
      take_room(frames_.length());
      frames_.reserve(chunk.size());
    }
    if (frames_.buffered() != 0 && !within_frame_)
      within_frame_.emplace(*world_, *stream_, place_.get(), Stall::kSending, kFrameSilence);
    const std::size_t most = chunk.size() - (request_room_ ? 0 : frames_.buffered());
    const Result<std::size_t> got = stream_->read_or_rest(yield, {chunk.data(), most});
    if (yield.rests()) break;
    within_frame_.reset();
    if (!got) break;
    if (place_ && !place_->refusal()) place_->set_busy();
    has_all_requests_ = *got == 0;
    frames_.feed({chunk.data(), *got});
  }
  return std::nullopt;
}

// Nothing is waited for once answers cannot be written any more: the stream then ends as well.
bool Connection::owes_at_most(Yield& yield, std::size_t most) {
  if (owed_ > most && !replies_.closed()) owes_less_.rest(yield);
  return !yield.rests();
}

void Connection::write_replies(Yield& yield) {
  while (!replies_.closed() || !replies_.empty()) {
    const std::optional<HeldBytes> reply = replies_.try_pop();
    if (!reply) {
      if (place_ && owed_ == 0 && frames_.buffered() == 0) place_->set_idle(world_->clock.now());
      work_.rest(yield);
      return repeat_next();
    }
    if (!write(yield, reply->bytes)) break;
    unread_ -= reply->bytes.size();
    --owed_;
    owes_less_.set();
  }
  replies_.close();
  postponed_.clear();
  while (replies_.try_pop()) continue;
  owes_less_.set();
  stream_->finish_writing();
}

bool Connection::write(Yield& yield, BytesView bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += kFrameWriteBytes) {
    const StallLimit limit(*world_, *stream_, place_.get(), Stall::kReading, kFrameSilence,
                           &yield.rivals());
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
