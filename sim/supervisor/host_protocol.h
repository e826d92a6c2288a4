#pragma once

#include <cstdint>
#include <string>
#include <vector>

// What the simulator and the supervisor of its hosts tell each other. A step of one host takes a
// list of notes, and answers with one.
namespace plumbline::programs::supervisor {

// These differ from the machine's.
inline constexpr const char* kNameFiles[] = {"/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf",
                                             "/etc/shadow"};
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

// The verbs of kProcesses. `id` names a command, unless the comment differs.
enum class ProcessVerb : std::uint8_t {
  // To the supervisor.
  kOpen,         // the first note of a run; a: servers; text: a FolderView as a list, or
                 // none; bytes: list of host folders
  kStep,         // the first note of a step; id: node; a: monotonic time; b: wall time
  kBoot,         // the second note of a host's first step; id: seed
  kShutDown,     // the second note of its last step
  kEnvironment,  // of the next launch; text: folder; bytes: list of variables
  kLaunch,       // a: salt; b: whether stdout is logged; bytes: list of words
  kInput,        // bytes
  kCloseInput,
  kSignal,  // a: number
  kDrop,    // kills its processes
  // To the simulator.
  kRoot,         // text: where the simulator finds the host's files
  kOutput,       // bytes
  kLog,          // bytes
  kInputRead,    // a: number of bytes
  kEnded,        // a: status
  kMachineFile,  // text: a path that a program has used; see traced/inputs.h
  kDone,         // the last note of a step; id: hash of all system calls; a: next deadline, or -1
  kStopped,      // the last note of a run; text: kind; bytes: text
};

Note process_note(ProcessVerb verb, Note members = {});
bool has_verb(const Note& note, ProcessVerb verb);
std::string join_list(const std::vector<std::string>& words);
std::vector<std::string> split_list(const std::string& bytes);

// Both ends of the socket are the same executable. The list is empty if the other end has gone.
void send_notes(int socket, const std::vector<Note>& notes);
std::vector<Note> receive_notes(int socket);

}  // namespace plumbline::programs::supervisor
