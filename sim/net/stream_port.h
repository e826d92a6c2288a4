#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "nodes/fiber/connection_threads.h"
#include "sim/machine.h"
#include "sim/net/connections.h"

namespace plumbline::sim {

class SimStream : public Stream, public MovableStream {
 public:
  SimStream(Connections& connections, std::shared_ptr<Connection> connection, int side)
      : connections_(connections), connection_(std::move(connection)), side_(side) {
    connection_->ends[side_].attached = true;
  }
  ~SimStream() override { connections_.detach(connection_, side_); }

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return connections_.read(yield, *connection_, side_, into);
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override {
    return connections_.read_or_rest(yield, *connection_, side_, into);
  }
  Status write(Yield& yield, BytesView bytes) override {
    return connections_.write(yield, connection_, side_, bytes);
  }
  void finish_writing() override { connections_.finish_writing(connection_, side_); }
  void reset() override { connections_.reset(connection_, side_); }

  bool can_leave() const override { return true; }
  void leave() override { std::exchange(end().reader, {}).wake(); }
  void join(ThreadNumber) override {}
  Status write_or_rest(Yield& yield, Bytes& bytes) override {
    BytesView rest = bytes;
    Status written = connections_.write_or_rest(yield, connection_, side_, rest);
    bytes.erase(0, bytes.size() - rest.size());
    return written;
  }

  void probe() { connections_.probe(connection_, side_); }

  ConnectionEnd& end() { return connection_->ends[side_]; }
  const Connection& connection() const { return *connection_; }
  const ConnectionEnd& peer() const { return connection_->ends[1 - side_]; }
  // For the reader, after the last byte.
  void wait_until_broken(Yield& yield) {
    for (ConnectionEnd& end = connection_->ends[side_]; !end.broken; yield.suspend())
      end.reader = yield.waker();
  }

 private:
  Connections& connections_;
  std::shared_ptr<Connection> connection_;
  int side_;
};

// A client that is ignored asks again after a second.
enum class Admission { kRefuse, kIgnore, kAccept };

class SimListener : public Listener {
 public:
  SimListener(Connections& connections, Owner owner, std::uint16_t port)
      : connections_(connections), owner_(owner), port_(port) {}
  ~SimListener() override { connections_.close(*this); }

  Result<std::unique_ptr<Stream>> accept(Yield& yield) override {
    while (waiting_.empty()) {
      acceptor_ = yield.waker();
      yield.suspend();
    }
    std::unique_ptr<Stream> stream = std::move(waiting_.front());
    waiting_.pop_front();
    return stream;
  }
  void push(std::unique_ptr<Stream> stream) {
    waiting_.push_back(std::move(stream));
    acceptor_.wake();
  }
  Owner owner() const { return owner_; }
  std::uint16_t port() const { return port_; }

  bool is_socket = false;  // and so are the ends that it accepts
  std::function<Admission(const Connection&)> admit = [](const Connection&) {
    return Admission::kAccept;
  };

 private:
  Connections& connections_;
  Owner owner_;
  std::uint16_t port_;
  std::deque<std::unique_ptr<Stream>> waiting_;
  fiber::Waker acceptor_;
};

}  // namespace plumbline::sim
