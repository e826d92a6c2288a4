#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "real/command_line/go_duration.h"

// The conventions of Go, in which scripts write the flags of etcd.
namespace plumbline::process {

// A command line in the form that CLI11 reads. An option of etcd may be written with one dash, with
// an empty value after "=", and several times, of which the last one counts.
class GoArguments {
 public:
  // REQUIRES: `command` has all its options.
  GoArguments(CLI::App& command, const std::vector<std::string>& given);
  GoArguments(const GoArguments&) = delete;
  GoArguments& operator=(const GoArguments&) = delete;

  int argc() const { return static_cast<int>(pointers_.size()); }
  char** argv() { return pointers_.data(); }

 private:
  std::vector<std::string> words_;
  std::vector<char*> pointers_;
};

}  // namespace plumbline::process
