#include "real/asio/endpoints.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <future>
#include <optional>
#include <system_error>

#include "real/asio/address.h"
#include "real/asio/posix_error.h"
#include "real/asio/posix_file.h"
#include "real/asio/worker_pool.h"

namespace plumbline::real {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// A machine that vanished without a word is given up after this long, whether or not anything waits
// to be sent.
constexpr int kSilenceMaxMs = 10'000;
constexpr int kProbeAfterSeconds = 4;
constexpr int kProbeEverySeconds = 2;
constexpr int kProbes = 3;

std::optional<Tcp::endpoint> numeric(const Address& address) {
  error_code failed;
  const auto ip = asio::ip::make_address(address.host, failed);
  if (failed) return std::nullopt;
  return Tcp::endpoint(ip, address.port);
}

// Asio leaves this to us. A child that held a listener would keep its port taken after we are gone.
void keep_from_children(int descriptor) { ::fcntl(descriptor, F_SETFD, FD_CLOEXEC); }

void set_number(Tcp::socket& socket, int level, int option, int value) {
  ::setsockopt(socket.native_handle(), level, option, &value, sizeof value);
}

void notice_silence(Tcp::socket& socket) {
  set_number(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_number(socket, IPPROTO_TCP, TCP_KEEPIDLE, kProbeAfterSeconds);
  set_number(socket, IPPROTO_TCP, TCP_KEEPINTVL, kProbeEverySeconds);
  set_number(socket, IPPROTO_TCP, TCP_KEEPCNT, kProbes);
  set_number(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, kSilenceMaxMs);
}

Error unknown_host(const Address& address, const error_code& failed) {
  return {Errc::kRefused, "cannot resolve " + text_of(address) + ": " + failed.message(),
          /*by_system=*/true};
}

void answer_later(asio::io_context& loop, Result<Endpoints> found,
                  UniqueFunction<void(Result<Endpoints>)> done) {
  asio::post(loop, [found = std::move(found), done = std::move(done)]() mutable {
    done(std::move(found));
  });
}

// Nobody can call a lookup off, so it has a thread of its own that nobody waits for. They share
// nothing that belongs to the loop, which may be gone first: it notices that the thread has closed
// its end of a pipe.
void look_up(asio::io_context& loop, const Address& address,
             UniqueFunction<void(Result<Endpoints>)> done) {
  const std::string what = "look up " + text_of(address);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    return answer_later(loop, stream_error(what, errno), std::move(done));
  }
  auto end = std::make_unique<Descriptor>(ends[1], what);
  auto ended = std::make_unique<asio::posix::stream_descriptor>(loop, ends[0]);
  const auto answer = std::make_shared<std::promise<Result<Endpoints>>>();
  auto& started = *ended;
  started.async_wait(asio::posix::stream_descriptor::wait_read,
                     [ended = std::move(ended), found = answer->get_future(),
                      done = std::move(done)](error_code) mutable { done(found.get()); });
  try {
    start_thread([address, answer, end = std::move(end)] {
      asio::io_context own;
      answer->set_value(resolve_now(own, address));
    }).detach();
  } catch (const std::system_error& none_left) {
    answer->set_value(Error{Errc::kIo, what + ": " + none_left.what()});
  }
}

}  // namespace

bool has_name(const Address& address) {
  return !numeric(address) && socket_path_of(address).empty();
}

Result<bool> is_loopback(const Address& address) {
  if (!socket_path_of(address).empty()) return true;
  asio::io_context own;
  const auto endpoints = resolve_now(own, address);
  if (!endpoints) return endpoints.error();
  return std::all_of(endpoints->begin(), endpoints->end(), [](const Tcp::endpoint& endpoint) {
    return endpoint.address().is_loopback();
  });
}

Result<Endpoints> resolve_now(asio::io_context& loop, const Address& address) {
  if (const auto known = numeric(address)) return Endpoints{*known};
  error_code failed;
  Tcp::resolver resolver(loop);
  const auto found = resolver.resolve(address.host, std::to_string(address.port), failed);
  if (failed) return unknown_host(address, failed);
  Endpoints endpoints;
  for (const auto& entry : found) {
    const bool is_new =
        std::find(endpoints.begin(), endpoints.end(), entry.endpoint()) == endpoints.end();
    if (is_new) endpoints.push_back(entry.endpoint());
  }
  return endpoints;
}

void resolve_later(asio::io_context& loop, const Address& address,
                   UniqueFunction<void(Result<Endpoints>)> done) {
  const auto known = numeric(address);
  if (!known) return look_up(loop, address, std::move(done));
  answer_later(loop, Endpoints{*known}, std::move(done));
}

Result<Tcp::acceptor> listen_at(asio::io_context& loop, const Tcp::endpoint& endpoint,
                                bool only_ipv6) {
  Tcp::acceptor acceptor(loop);
  error_code failed;
  acceptor.open(endpoint.protocol(), failed);
  if (!failed) keep_from_children(acceptor.native_handle());
  // A restarted process takes over the port although connections of its predecessor linger.
  if (!failed) acceptor.set_option(Tcp::acceptor::reuse_address(true), failed);
  if (!failed && endpoint.address().is_v6())
    acceptor.set_option(asio::ip::v6_only(only_ipv6), failed);
  if (!failed) acceptor.bind(endpoint, failed);
  if (!failed) acceptor.listen(asio::socket_base::max_listen_connections, failed);
  if (!failed) acceptor.non_blocking(true, failed);
  // Otherwise Asio would wait for the next connection when the client of this one is gone.
  if (!failed) acceptor.set_option(asio::socket_base::enable_connection_aborted(true), failed);
  if (failed) return stream_error("listen on " + text_of(address_of(endpoint)), failed.value());
  return acceptor;
}

Address address_of(const Tcp::endpoint& endpoint) {
  return {endpoint.address().to_string(), endpoint.port()};
}

// A listener on [::] sees a client of IPv4 as ::ffff:127.0.0.1.
Tcp::endpoint peer_of(const Tcp::socket& socket) {
  error_code ignored;
  Tcp::endpoint peer = socket.remote_endpoint(ignored);
  if (peer.address().is_v6() && peer.address().to_v6().is_v4_mapped()) {
    peer.address(asio::ip::make_address_v4(asio::ip::v4_mapped, peer.address().to_v6()));
  }
  return peer;
}

bool self_connected(const Tcp::socket& socket) {
  error_code failed;
  const auto here = socket.local_endpoint(failed);
  if (failed) return false;
  const auto there = socket.remote_endpoint(failed);
  return !failed && here == there;
}

// Failures are of a socket that is broken already: its next use tells.
void prepare(Tcp::socket& socket) {
  error_code ignored;
  keep_from_children(socket.native_handle());
  notice_silence(socket);
  socket.set_option(Tcp::no_delay(true), ignored);
  socket.non_blocking(true, ignored);
}

void allow_slow_reader(Tcp::socket& socket) {
  // Linux applies this time to a closed window too.
  constexpr int kClientSilenceMaxMs = 120'000;
  set_number(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, kClientSilenceMaxMs);
  // Otherwise the kernel takes megabytes, and a slow reader shows no progress until they have left.
  constexpr int kUnsentBytesMax = 256 << 10;
  set_number(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, kUnsentBytesMax);
}

}  // namespace plumbline::real
