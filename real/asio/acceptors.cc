#include "real/asio/acceptors.h"

#include <cerrno>
#include <utility>

#include "nodes/world/address.h"
#include "real/asio/posix_error.h"
#include "real/asio/unix_socket.h"

namespace plumbline::real {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// After an error: of the network or a firewall, or because there is no descriptor left. The waiting
// connections stay in the kernel's queue.
constexpr auto kPause = std::chrono::milliseconds(50);

// All other errors are those of one connection, or pass (accept(2)).
bool is_broken(const error_code& failed) {
  return failed.value() == EBADF || failed.value() == EINVAL || failed.value() == ENOTSOCK;
}

}  // namespace

Result<std::unique_ptr<Acceptors>> Acceptors::listen(asio::io_context& loop,
                                                     const Address& address) {
  std::unique_ptr<Acceptors> result(new Acceptors(loop, address));
  if (const std::string path(socket_path_of(address)); !path.empty()) {
    auto acceptor = listen_at_path(loop, path);
    if (!acceptor) return acceptor.error();
    result->acceptors_.push_back(std::move(*acceptor));
    return result;
  }
  const auto endpoints = resolve_now(loop, address);
  if (!endpoints) return Error{Errc::kInvalid, endpoints.error().detail, /*by_system=*/true};
  std::optional<Error> foreign;
  for (Tcp::endpoint endpoint : *endpoints) {
    endpoint.port(result->address_.port);
    auto acceptor = listen_at(loop, endpoint);
    if (acceptor) {
      error_code ignored;
      result->address_.port = acceptor->local_endpoint(ignored).port();
      result->acceptors_.push_back(std::move(*acceptor));
    } else if (acceptor.error().code == Errc::kInvalid) {
      foreign = acceptor.error();
    } else {
      return acceptor.error();
    }
  }
  if (result->acceptors_.empty()) return *foreign;
  // As in Go, this address stands for both families. The machine may have no IPv6.
  if (address.host == "0.0.0.0") {
    auto second = listen_at(loop, {Tcp::v6(), result->address_.port}, /*only_ipv6=*/true);
    if (second) result->acceptors_.push_back(std::move(*second));
  }
  return result;
}

Result<std::optional<Tcp::socket>> Acceptors::accept() {
  for (std::size_t tried = 0; tried < acceptors_.size(); ++tried) {
    Tcp::acceptor& acceptor = acceptors_[turn_++ % acceptors_.size()];
    error_code failed;
    Tcp::socket socket = acceptor.accept(failed);
    if (!failed) return std::optional(std::move(socket));
    if (failed == asio::error::would_block || failed == asio::error::try_again) continue;
    has_failed_ = true;
    if (is_broken(failed)) return stream_error("accept", failed.value());
  }
  return std::optional<Tcp::socket>();
}

void Acceptors::wait(UniqueFunction<void()> ready) {
  const auto once = std::make_shared<UniqueFunction<void()>>(std::move(ready));
  const auto wake = [once](error_code) {
    if (UniqueFunction<void()> call = std::move(*once)) call();
  };
  if (std::exchange(has_failed_, false)) {
    pause_.expires_after(kPause);
    return pause_.async_wait(wake);
  }
  for (Tcp::acceptor& acceptor : acceptors_) {
    error_code ignored;
    acceptor.cancel(ignored);  // what is left of the last wait
    acceptor.async_wait(Tcp::acceptor::wait_read, wake);
  }
}

void Acceptors::close() {
  pause_.cancel();
  for (Tcp::acceptor& acceptor : acceptors_) {
    error_code ignored;
    acceptor.close(ignored);
  }
}

}  // namespace plumbline::real
