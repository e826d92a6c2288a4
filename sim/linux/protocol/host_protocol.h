#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// What the simulator and the supervisor of its hosts tell each other. A step of one host takes a
// list of notes, and answers with one.
namespace plumbline::supervisor {

// These differ from the machine's.
inline constexpr const char* kNameFiles[] = {"/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf",
                                             "/etc/shadow"};
inline constexpr const char* kHostsFolder = "/run/plumbline-hosts";
// It has the folder `data`.
inline std::string folder_of_host(std::int64_t node) {
  return kHostsFolder + ("/n" + std::to_string(node));
}

struct Note {
  // Each topic has a header with its kinds of notes; see note_encoding.h.
  enum class Topic : std::uint8_t { kProcesses, kSockets, kFiles };

  Topic topic = Topic::kProcesses;
  std::uint8_t verb = 0;
  std::string bytes = {};
};

// Both ends of the socket are the same executable. The list is empty if the other end has gone.
void send_notes(int socket, const std::vector<Note>& notes);
std::vector<Note> receive_notes(int socket);

// The same in two steps, for a sender that keeps the bytes. An empty frame has no notes.
std::string encode_frame(const std::vector<Note>& notes);
std::vector<Note> decode_frame(std::string_view frame);
void send_frame(int socket, std::string_view frame);
std::string receive_frame(int socket);

}  // namespace plumbline::supervisor
