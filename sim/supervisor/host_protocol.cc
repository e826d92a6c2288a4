#include "sim/supervisor/host_protocol.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/little_endian.h"

namespace plumbline::programs::supervisor {
namespace {

struct Header {
  std::uint64_t topic, verb, id;
  std::int64_t a, b;
  std::uint64_t text_size, bytes_size;
};

std::string_view take_bytes(std::string_view& rest, std::size_t size) {
  PLUMB_ASSERT(size <= rest.size());
  return std::exchange(rest, rest.substr(size)).substr(0, size);
}

}  // namespace

void send_notes(int socket, const std::vector<Note>& notes) {
  std::string frame(sizeof(std::size_t), '\0');
  for (const Note& note : notes) {
    append_number(frame, Header{static_cast<std::uint64_t>(note.topic), note.verb, note.id, note.a,
                                note.b, note.text.size(), note.bytes.size()});
    frame.append(note.text).append(note.bytes);
  }
  store(frame.data(), frame.size());
  for (std::string_view rest = frame; !rest.empty();) {
    const ssize_t size = TEMP_FAILURE_RETRY(::send(socket, rest.data(), rest.size(), MSG_NOSIGNAL));
    if (size < 0) return;
    rest.remove_prefix(size);
  }
}

std::vector<Note> receive_notes(int socket) {
  std::string frame;  // the two ends take turns, so nothing follows it
  while (frame.size() < sizeof(std::size_t) || frame.size() < load<std::size_t>(frame.data())) {
    // A wait in read would also be woken when the other end takes our bytes.
    pollfd input{socket, POLLIN, 0};
    ::poll(&input, 1, -1);
    char piece[32 << 10];
    const ssize_t size = TEMP_FAILURE_RETRY(::read(socket, piece, sizeof piece));
    if (size <= 0) return {};
    frame.append(piece, size);
  }
  std::vector<Note> notes;
  for (auto rest = std::string_view(frame).substr(sizeof(std::size_t)); !rest.empty();) {
    const auto header = load<Header>(take_bytes(rest, sizeof(Header)).data());
    notes.push_back({static_cast<Note::Topic>(header.topic), static_cast<std::uint8_t>(header.verb),
                     header.id, header.a, header.b, std::string(take_bytes(rest, header.text_size)),
                     std::string(take_bytes(rest, header.bytes_size))});
  }
  return notes;
}

}  // namespace plumbline::programs::supervisor
