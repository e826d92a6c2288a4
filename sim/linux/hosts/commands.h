#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "sim/linux/hosts/part.h"
#include "sim/linux/protocol/process_notes.h"

namespace plumbline::hosts {

namespace process_note = supervisor::process_note;

// The commands of one host.
class Commands {
 public:
  // `output_hashes` outlives it; see Hosts::outputs().
  Commands(Link& link, std::map<std::string, std::uint64_t>& output_hashes)
      : link_(link), output_hashes_(output_hashes) {}
  Commands(const Commands&) = delete;
  ~Commands();

  std::unique_ptr<Process> launch(Launch launch);
  // These ignore a note about a command that has been dropped meanwhile.
  void take(const process_note::Output& output);
  void take(const process_note::Log& log);
  void take(const process_note::Remark& remark);
  void take(const process_note::InputRead& read);
  void take(const process_note::Ended& ended);
  void take(const process_note::ChildCrashed& crashed);

 private:
  class Command;

  Command* find(std::uint64_t id) const;

  Link& link_;
  std::map<std::string, std::uint64_t>& output_hashes_;
  std::uint64_t last_id_ = 0;
  std::map<std::string, std::uint64_t> launches_;  // by name
  std::map<std::uint64_t, Command*> commands_;
};

}  // namespace plumbline::hosts
