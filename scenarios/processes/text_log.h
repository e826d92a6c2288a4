#pragma once

#include <fstream>
#include <string>
#include <utility>

#include "nodes/trace/text_sink.h"

namespace plumbline::harness {

// Writes what a node or client logs, each line after the time in UTC. It drops records.
class TextLog : public trace::TextSink {
 public:
  // To stderr.
  TextLog() = default;
  // To the end of a file, which is created with the first line.
  explicit TextLog(std::string path) : path_(std::move(path)) {}

  void emit(const trace::Kind&, std::uint64_t, std::uint64_t, std::uint64_t,
            std::uint64_t) override {}
  void reached(const trace::Probe&) override {}
  void log(std::string_view text) override;

 private:
  std::string path_;
  std::ofstream file_;
};

}  // namespace plumbline::harness
