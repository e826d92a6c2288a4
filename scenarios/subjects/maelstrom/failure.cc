#include "scenarios/subjects/maelstrom/failure.h"

namespace plumbline::programs {

std::string explain_silence(const Done& last) {
  if (last.unfinished.empty())
    return "flush stdout after each line, and look for errors in its log";
  return "its output lacks a newline (" + excerpt_of(last.unfinished) +
         "); end each message with one, and flush stdout";
}

}  // namespace plumbline::programs
