#include "real/asio/stream.h"

#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "nodes/base/assert.h"
#include "real/asio/posix_error.h"

namespace plumbline::real {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// So many calls in a row may find the socket ready before the fiber lets the rest of the node run.
constexpr int kTurnsWithoutWaitMax = 32;

bool would_block(const error_code& failed) {
  return failed == asio::error::would_block || failed == asio::error::try_again;
}

}  // namespace

AsioStream::~AsioStream() {
  if (!broken_ && !(finished_writing_ && peer_finished())) reset();
}

Error AsioStream::broken(const char* call, const error_code& why) {
  broken_ = true;
  Error error = stream_error(call, why.value());
  error.code = Errc::kReset;
  return error;
}

void AsioStream::wake_when(Tcp::socket::wait_type what, const fiber::Waker& waker) {
  turns_without_wait_ = 0;
  socket_.async_wait(what, [life = life_, waker](error_code) { waker.wake(); });
}

void AsioStream::give_others_a_turn(Yield& yield) {
  if (++turns_without_wait_ < kTurnsWithoutWaitMax) return;
  turns_without_wait_ = 0;
  life_->give_way(yield);
}

Result<std::size_t> AsioStream::read_or_rest(Yield& yield, std::span<char> into) {
  PLUMB_ASSERT(!into.empty());
  give_others_a_turn(yield);
  for (;;) {
    if (!life_->alive()) return Errc::kCrashed;
    if (broken_) return Error{Errc::kReset, "read"};
    if (std::exchange(drained_, false)) {
      wake_when(Tcp::socket::wait_read, yield.rest());
      return std::size_t{0};
    }
    const bool is_client = origin_ != StreamOrigin::kNode;
    has_waited_for_turn_ = is_client && !has_waited_for_turn_ && life_->has_read_enough();
    if (has_waited_for_turn_) {
      life_->read_later(yield.rest());
      return std::size_t{0};
    }
    error_code failed;
    const std::size_t got = socket_.read_some(asio::buffer(into.data(), into.size()), failed);
    drained_ = got < into.size();
    life_->count_stream_read();
    if (is_client) life_->count_client_bytes(got);
    if (!failed) return got;
    if (failed == asio::error::eof) return std::size_t{0};
    if (!would_block(failed)) return broken("read", failed);
  }
}

Status AsioStream::write(Yield& yield, BytesView bytes) {
  PLUMB_ASSERT(!finished_writing_, "write after finish_writing");
  give_others_a_turn(yield);
  while (!bytes.empty()) {
    if (!life_->alive()) return Errc::kCrashed;
    if (broken_) return Error{Errc::kReset, "write"};
    error_code failed;
    bytes.remove_prefix(socket_.write_some(asio::buffer(bytes.data(), bytes.size()), failed));
    if (failed && !would_block(failed)) return broken("write", failed);
    if (!failed) continue;
    wake_when(Tcp::socket::wait_write, yield.waker());
    yield.suspend();
  }
  return {};
}

Status AsioStream::write_or_rest(Yield& yield, Bytes& bytes) {
  if (broken_) return Error{Errc::kReset, "write"};
  error_code failed;
  while (!bytes.empty() && !failed) bytes.erase(0, socket_.write_some(asio::buffer(bytes), failed));
  if (!failed) return {};
  if (!would_block(failed)) return broken("write", failed);
  // Other events wake the task too, and must not leave a further wait behind each time.
  std::shared_ptr<fiber::Waker> writer = resting_writer_.lock();
  if (!writer) {
    resting_writer_ = writer = std::make_shared<fiber::Waker>();
    socket_.async_wait(Tcp::socket::wait_write,
                       [life = life_, writer](error_code) { writer->wake(); });
  }
  *writer = yield.rest();
  return {};
}

// This cancels the waits, which wakes their tasks.
void AsioStream::leave() {
  error_code ignored;
  loose_socket_ = socket_.is_open() ? socket_.release(ignored) : -1;
  resting_writer_.reset();
  drained_ = has_waited_for_turn_ = false;
}

void AsioStream::join(ThreadNumber thread) {
  life_ = thread == kLoop ? home_ : home_->connection_thread(thread);
  socket_ = Tcp::socket(life_->loop());
  if (loose_socket_ < 0) return;
  error_code failed;
  socket_.assign(Tcp::v4(), loose_socket_, failed);  // only calls on addresses use the protocol
  if (failed) ::close(loose_socket_);
  if (!failed) socket_.non_blocking(true, failed);
  if (failed) reset();
}

void AsioStream::call_on_loop(UniqueFunction<void()> call) {
  if (life_ == home_) return call();
  asio::post(home_->loop(), [home = home_, call = std::move(call)]() mutable {
    if (home->alive()) call();
  });
}

void AsioStream::finish_writing() {
  if (broken_ || finished_writing_ || !life_->alive()) return;
  finished_writing_ = true;
  error_code ignored;  // a connection broken meanwhile says so at the next call
  socket_.shutdown(Tcp::socket::shutdown_send, ignored);
}

void AsioStream::finish_writing_with(BytesView last) {
  if (broken_ || finished_writing_ || !life_->alive()) return;
  error_code ignored;
  socket_.write_some(asio::buffer(last.data(), last.size()), ignored);
  finish_writing();
}

void AsioStream::close() {
  broken_ = true;
  error_code ignored;
  socket_.close(ignored);
}

// Closing with a linger time of zero sends a reset instead of what the kernel still holds.
void AsioStream::reset() {
  broken_ = true;
  error_code ignored;
  socket_.set_option(Tcp::socket::linger(true, 0), ignored);
  socket_.close(ignored);
}

bool AsioStream::peer_finished() {
  char next;
  error_code failed;
  socket_.receive(asio::buffer(&next, 1), asio::socket_base::message_peek, failed);
  return failed == asio::error::eof;
}

}  // namespace plumbline::real
