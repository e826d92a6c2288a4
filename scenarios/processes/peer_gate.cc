#include "scenarios/processes/peer_gate.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "real/asio/endpoints.h"
#include "real/asio/loop.h"

namespace plumbline::harness {
namespace {

// The name under which the socket from port `from` to port `to` appears among the descriptors of a
// process. Empty if it is closed.
std::string find_socket(std::uint16_t from, std::uint16_t to) {
  constexpr std::size_t kLocal = 1;
  constexpr std::size_t kRemote = 2;
  constexpr std::size_t kInode = 9;
  const auto port_of = [](const std::string& address) {
    return std::strtoul(address.c_str() + address.find(':') + 1, nullptr, 16);
  };
  for (const char* name : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(name);
    for (std::string line; std::getline(table, line);) {
      std::istringstream words(line);
      std::vector<std::string> columns(kInode + 1);
      for (std::string& column : columns) words >> column;
      if (port_of(columns[kLocal]) == from && port_of(columns[kRemote]) == to &&
          columns[kInode] != "0") {
        return "socket:[" + columns[kInode] + "]";
      }
    }
  }
  return {};
}

bool has_socket(pid_t process, const std::string& socket) {
  std::error_code gone;
  std::filesystem::directory_iterator entry("/proc/" + std::to_string(process) + "/fd", gone);
  for (; !gone && entry != std::filesystem::directory_iterator(); entry.increment(gone)) {
    std::error_code closed;
    if (std::filesystem::read_symlink(entry->path(), closed) == socket) return true;
  }
  return false;
}

}  // namespace

struct PeerGate::Core : std::enable_shared_from_this<PeerGate::Core> {
  Core(real::Tcp::acceptor listening, Links given)
      : acceptor(std::move(listening)), links(std::move(given)) {}

  void accept_next() {
    acceptor.async_accept(
        [core = shared_from_this()](boost::system::error_code failed, real::Tcp::socket socket) {
          if (!core->acceptor.is_open()) return;
          if (!failed) core->pass_on(std::move(socket));
          core->accept_next();
        });
  }

  void pass_on(real::Tcp::socket socket) const {
    const auto candidates = links();
    boost::system::error_code failed;
    const std::uint16_t from = socket.remote_endpoint(failed).port();
    if (failed || candidates.empty()) return;
    const std::string name = find_socket(from, socket.local_endpoint(failed).port());
    for (const auto& [process, proxy] : candidates) {
      if (!name.empty() && has_socket(process, name)) return proxy->take(socket.release());
    }
  }

  real::Tcp::acceptor acceptor;
  Links links;
};

Result<std::unique_ptr<PeerGate>> PeerGate::open(real::EventLoop& loop, Links links) {
  auto acceptor = real::listen_at(loop.context(),
                                  real::Tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
  if (!acceptor) return acceptor.error();
  auto core = std::make_shared<Core>(std::move(*acceptor), std::move(links));
  core->accept_next();
  return std::unique_ptr<PeerGate>(new PeerGate(std::move(core)));
}

PeerGate::~PeerGate() {
  boost::system::error_code ignored;
  core_->acceptor.close(ignored);
}

Address PeerGate::address() const {
  boost::system::error_code ignored;
  return real::address_of(core_->acceptor.local_endpoint(ignored));
}

}  // namespace plumbline::harness
