#include "sim/linux/park/sockets.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <linux/unix_diag.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cstring>

#include "nodes/base/little_endian.h"
#include "sim/linux/protocol/note_encoding.h"
#include "sim/linux/sockets/socket_end.h"

namespace plumbline::supervisor::park {
namespace {

using State = SocketPicture::State;
using Pieces = std::vector<std::size_t>;

constexpr int kStateListening = 10;  // TCP_LISTEN
constexpr std::size_t kSingleBytesMax = 128;
// Those that socket_calls.cc lets pass.
constexpr int kOptions[] = {SO_SNDBUF,    SO_RCVBUF,    SO_RCVTIMEO,  SO_SNDTIMEO, SO_REUSEADDR,
                            SO_KEEPALIVE, SO_BROADCAST, SO_OOBINLINE, SO_PRIORITY, SO_LINGER};

std::string option_of(const Descriptor& socket, int name) {
  char value[16] = {};
  socklen_t size = sizeof value;
  checked(::getsockopt(socket.get(), SOL_SOCKET, name, value, &size), "read an option");
  return {value, size};
}

// Of getsockname() or getpeername(). Nothing if that fails.
template <class Function>
std::optional<std::string> name_by(Function function, const Descriptor& socket) {
  sockaddr_un address{};
  socklen_t size = sizeof address;
  if (function(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) return {};
  const std::string name(address.sun_path, size - sizeof address.sun_family);
  return name.starts_with('\0') ? name : name.substr(0, name.find('\0'));
}

// Of bind() or connect().
template <class Function>
void use_name(Function function, const Descriptor& socket, const FilePicture& owner) {
  const std::string& name = owner.socket.name;
  sockaddr_un address{AF_UNIX, {}};
  name.copy(address.sun_path, sizeof address.sun_path);
  checked(::chdir(owner.path.c_str()), "enter the folder of a socket");
  checked(function(socket.get(), reinterpret_cast<const sockaddr*>(&address),
                   static_cast<socklen_t>(sizeof address.sun_family + name.size())),
          "use the name of a socket");
}

bool is_path(const std::string& name) { return !name.empty() && !name.starts_with('\0'); }

std::string path_of(const FilePicture& file) {
  const std::string& name = file.socket.name;
  return name.starts_with('/') ? name : file.path + "/" + name;
}

std::array<Descriptor, 2> make_pair_of(int type) {
  int ends[2] = {};
  checked(::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends), "make sockets");
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

bool send_pieces(const Descriptor& socket, std::string_view bytes, const Pieces& pieces) {
  return std::ranges::all_of(pieces, [&](std::size_t size) {
    const std::string_view piece = take_prefix(bytes, size);
    return std::cmp_equal(::send(socket.get(), piece.data(), size, MSG_DONTWAIT | MSG_NOSIGNAL),
                          size);
  });
}

int memory_of(const Descriptor& socket) {
  int bytes = 0;
  ::ioctl(socket.get(), SIOCOUTQ, &bytes);
  return bytes;
}

// Each piece takes memory of its own, and that decides when the sender has to wait.
int memory_for(std::string_view bytes, const Pieces& pieces) {
  const auto [sender, receiver] = make_pair_of(SOCK_STREAM);
  return send_pieces(sender, bytes, pieces) ? memory_of(sender) : -1;
}

const FilePicture* find_socket(std::span<const FilePicture> files, const auto& is_wanted) {
  const auto found = std::ranges::find_if(files, [&](const FilePicture& one) {
    return one.kind == FilePicture::Kind::kSocket && is_wanted(one);
  });
  return found == files.end() ? nullptr : &*found;
}

// Of a connection that has come through a listener, or null.
const FilePicture* listener_of(std::span<const FilePicture> files, const FilePicture& file) {
  const std::string name = file.socket.name + file.socket.peer_name;
  return find_socket(files, [&](const FilePicture& one) {
    return one.socket.state == State::kListening && one.host == file.host &&
           one.socket.name == name;
  });
}

Descriptor make_unconnected(const FilePicture& file) {
  Descriptor made(::socket(AF_UNIX, file.socket.type | SOCK_CLOEXEC, 0));
  checked(made.get(), "make a socket");
  const std::string& name = file.socket.name;
  if (name.empty()) return made;
  // Folders has made a file that leads to no socket.
  const std::string path = path_of(file);
  struct stat node{};
  if (is_path(name))
    checked(::stat(path.c_str(), &node) | ::unlink(path.c_str()), "replace " + path);
  use_name(::bind, made, file);
  if (is_path(name)) ::chmod(path.c_str(), node.st_mode & ALLPERMS);
  if (file.socket.state == State::kListening)
    checked(::listen(made.get(), file.socket.backlog), "listen");
  return made;
}

// Returns the end of `file`, and then the other one.
std::array<Descriptor, 2> make_connection(std::span<const FilePicture> files,
                                          const FilePicture& file,
                                          const std::vector<Descriptor>& made) {
  const FilePicture* const listener = listener_of(files, file);
  if (listener == nullptr) return make_pair_of(file.socket.type);
  Descriptor client(::socket(AF_UNIX, file.socket.type | SOCK_CLOEXEC, 0));
  use_name(::connect, client, *listener);
  Descriptor server(::accept4(made[listener - files.data()].get(), nullptr, nullptr, SOCK_CLOEXEC));
  checked(server.get(), "accept a connection");
  if (file.socket.name.empty()) return {std::move(client), std::move(server)};
  return {std::move(server), std::move(client)};
}

void set_options(const Descriptor& made, const SocketPicture& socket) {
  for (auto [name, value] : socket.options) {
    if (option_of(made, name) == value) continue;
    // The kernel doubles these.
    if (name == SO_SNDBUF || name == SO_RCVBUF) store(value.data(), load<int>(value.data()) / 2);
    ::setsockopt(made.get(), SOL_SOCKET, name, value.data(), static_cast<socklen_t>(value.size()));
  }
  if (socket.shutdown != 0) ::shutdown(made.get(), socket.shutdown - 1);
}

}  // namespace

void SocketReader::add_host(HostId host) {
  const Descriptor link(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  const struct {
    nlmsghdr head;
    unix_diag_req body;
  } request{{sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
            {AF_UNIX, 0, 0, ~0U, 0, UDIAG_SHOW_PEER | UDIAG_SHOW_RQLEN, {}}};
  checked(::send(link.get(), &request, sizeof request, 0), "list sockets");
  for (alignas(nlmsghdr) char bytes[32 << 10];;) {
    long size = checked(::recv(link.get(), bytes, sizeof bytes, 0), "list sockets");
    for (auto* head = reinterpret_cast<nlmsghdr*>(bytes); NLMSG_OK(head, size);
         head = NLMSG_NEXT(head, size)) {
      if (head->nlmsg_type != SOCK_DIAG_BY_FAMILY) return;
      auto* const message = static_cast<unix_diag_msg*>(NLMSG_DATA(head));
      Facts& facts = facts_[message->udiag_ino] = {host, {.type = message->udiag_type}};
      const bool listens = message->udiag_state == kStateListening;
      if (listens) facts.socket.state = State::kListening;
      long rest = static_cast<long>(head->nlmsg_len - NLMSG_LENGTH(sizeof *message));
      for (auto* one = reinterpret_cast<rtattr*>(message + 1); RTA_OK(one, rest);
           one = RTA_NEXT(one, rest)) {
        const auto* const value = static_cast<const char*>(RTA_DATA(one));
        if (one->rta_type == UNIX_DIAG_PEER) facts.socket.peer = load<std::uint32_t>(value);
        if (one->rta_type == UNIX_DIAG_SHUTDOWN) facts.socket.shutdown = load<std::uint8_t>(value);
        if (one->rta_type != UNIX_DIAG_RQLEN) continue;
        const auto [received, sent] = load<unix_diag_rqlen>(value);
        (listens ? facts.socket.backlog : facts.memory) = static_cast<int>(sent);
        if (listens) facts.waiting = received;
      }
    }
  }
}

void SocketReader::read(const Descriptor& socket, const std::string& folder, FilePicture& file) {
  require_copy(facts_.contains(file.status.st_ino), "the kernel does not list Unix sockets");
  const Facts& facts = facts_.at(file.status.st_ino);
  require_copy(facts.waiting == 0, "a connection waits for accept");
  file.host = facts.host;
  file.path = folder;
  SocketPicture& picture = file.socket = facts.socket;
  picture.name = name_by(::getsockname, socket).value_or("");
  picture.peer_process = load<ucred>(option_of(socket, SO_PEERCRED).data()).pid;
  for (const int name : kOptions) picture.options.push_back({name, option_of(socket, name)});
  if (const std::optional<std::string> peer = name_by(::getpeername, socket)) {
    picture.state = State::kConnected;
    picture.peer_name = *peer;
  }
  struct stat node{};
  require_copy(picture.state == State::kConnected || !is_path(picture.name) ||
                   (::stat(path_of(file).c_str(), &node) == 0 && S_ISSOCK(node.st_mode)),
               "a socket has lost its file");
  if (picture.state == State::kListening) return;
  if (picture.type != SOCK_STREAM) {
    const bool has_ended = (picture.shutdown & 1) != 0 && unread_bytes(socket.get()) == 0;
    return require_copy(has_ended || (file.ready & POLLIN) == 0, "a socket has unread datagrams");
  }

  file.bytes.resize(unread_bytes(socket.get()));
  if (file.bytes.empty()) return;
  iovec buffer{file.bytes.data(), file.bytes.size()};
  msghdr message{.msg_iov = &buffer, .msg_iovlen = 1};
  require_copy(
      ::recvmsg(socket.get(), &message, MSG_PEEK | MSG_DONTWAIT) == std::ssize(file.bytes) &&
          (message.msg_flags & MSG_CTRUNC) == 0,
      "a socket has unread descriptors");
  const std::size_t size = file.bytes.size();
  picture.pieces = {size};
  // Each connection to the supervisor has one such byte.
  if (size == 1 || !facts_.contains(picture.peer)) return;
  const auto fits = [&](Pieces pieces) {
    picture.pieces = std::move(pieces);
    return memory_for(file.bytes, picture.pieces) == facts_.at(picture.peer).memory;
  };
  // One write, bytes that wake a thread, or the plug of a SocketEnd.
  require_copy(fits({size}) || (size <= kSingleBytesMax && fits(Pieces(size, 1))) ||
                   (size > kSingleBytesMax && fits({1, size - 2, 1})),
               "a socket has unread bytes of several writes");
}

void SocketReader::check(std::span<const FilePicture> files) const {
  for (const FilePicture& file : files) {
    const SocketPicture& socket = file.socket;
    if (socket.state != State::kConnected) continue;
    const bool has_name = !socket.name.empty() || !socket.peer_name.empty();
    require_copy(!has_name || listener_of(files, file) != nullptr,
                 "a connection has outlived its listener");
    const auto is_peer = [&](const FilePicture& one) { return one.status.st_ino == socket.peer; };
    require_copy(socket.peer == 0 || find_socket(files, is_peer) != nullptr,
                 "a socket is on its way to another process");
  }
}

void make_sockets(HostId host, std::span<const FilePicture> files, std::vector<Descriptor>& made) {
  std::map<ino_t, std::size_t> indexes;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].kind != FilePicture::Kind::kSocket || files[i].host != host) continue;
    indexes[files[i].status.st_ino] = i;
    if (files[i].socket.state != State::kConnected) made[i] = make_unconnected(files[i]);
  }
  const auto fill = [](const FilePicture& receiver, const Descriptor& sender) {
    require_copy(send_pieces(sender, receiver.bytes, receiver.socket.pieces),
                 "a socket is too full");
  };
  for (const auto& [inode, index] : indexes) {
    const FilePicture& file = files[index];
    if (made[index].get() >= 0) continue;
    auto [own, other] = make_connection(files, file, made);
    fill(file, other);
    if (const auto peer = indexes.find(file.socket.peer); peer != indexes.end()) {
      fill(files[peer->second], own);
      made[peer->second] = std::move(other);
    } else if ((file.ready & POLLERR) != 0) {
      send_pieces(own, "x", {1});  // a close with unread bytes is a reset
    }
    made[index] = std::move(own);
  }
  for (const auto& [inode, index] : indexes) set_options(made[index], files[index].socket);
}

}  // namespace plumbline::supervisor::park
