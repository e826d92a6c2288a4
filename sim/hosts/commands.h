#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "sim/hosts/part.h"

namespace plumbline::hosts {

// The commands of one host.
class Commands {
 public:
  // `output_hashes` outlives it; see Hosts::outputs().
  Commands(Link& link, std::map<std::string, std::uint64_t>& output_hashes)
      : link_(link), output_hashes_(output_hashes) {}
  Commands(const Commands&) = delete;
  ~Commands();

  std::unique_ptr<Process> launch(Launch launch);
  void take(const Note& note);

 private:
  class Command;

  Link& link_;
  std::map<std::string, std::uint64_t>& output_hashes_;
  std::uint64_t last_id_ = 0;
  std::map<std::string, std::uint64_t> launches_;  // by name
  std::map<std::uint64_t, Command*> commands_;
};

}  // namespace plumbline::hosts
