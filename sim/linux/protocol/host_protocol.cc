#include "sim/linux/protocol/host_protocol.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>

#include "nodes/base/little_endian.h"
#include "sim/linux/protocol/note_encoding.h"

namespace plumbline::supervisor {

std::string encode_frame(const std::vector<Note>& notes) {
  std::string frame(sizeof(std::size_t), '\0');
  append_field(frame, notes);
  store(frame.data(), frame.size());
  return frame;
}

std::vector<Note> decode_frame(std::string_view frame) {
  if (frame.empty()) return {};
  frame.remove_prefix(sizeof(std::size_t));
  return take_field<std::vector<Note>>(frame);
}

void send_frame(int socket, std::string_view frame) {
  for (std::string_view rest = frame; !rest.empty();) {
    const ssize_t size = TEMP_FAILURE_RETRY(::send(socket, rest.data(), rest.size(), MSG_NOSIGNAL));
    if (size < 0) return;
    rest.remove_prefix(size);
  }
}

std::string receive_frame(int socket) {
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
  return frame;
}

void send_notes(int socket, const std::vector<Note>& notes) {
  send_frame(socket, encode_frame(notes));
}

std::vector<Note> receive_notes(int socket) { return decode_frame(receive_frame(socket)); }

}  // namespace plumbline::supervisor
