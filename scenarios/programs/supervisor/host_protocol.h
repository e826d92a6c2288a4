#pragma once

#include <cstdint>
#include <string>

// What the simulator and the supervisor of its hosts tell each other. A step of one host takes a
// list of notes, and answers with one.
namespace plumbline::programs::supervisor {

inline constexpr const char* kHostsFolder = "/run/plumbline-hosts";
// It has the folder `data`.
inline std::string folder_of_host(std::int64_t node) {
  return kHostsFolder + ("/n" + std::to_string(node));
}

struct Note {
  // Each topic has a header with its verbs, and with their use of the other members.
  enum class Topic : std::uint8_t { kProcesses, kSockets, kFiles };

  Topic topic = Topic::kProcesses;
  std::uint8_t verb = 0;
  std::uint64_t id = 0;
  std::int64_t a = 0;
  std::int64_t b = 0;
  std::string text = {};
  std::string bytes = {};
};

}  // namespace plumbline::programs::supervisor
