#include "real/plumbctl/progress.h"

#include <unistd.h>

#include <cstdio>

namespace plumbline::ctl {
namespace {

constexpr std::chrono::milliseconds kRedrawEvery{200};
constexpr const char* kEraseLine = "\r\x1b[K";

}  // namespace

Progress::Progress(bool prints_lines)
    : is_wanted_(::isatty(STDERR_FILENO) == 1 && (!prints_lines || ::isatty(STDOUT_FILENO) == 0)),
      next_(std::chrono::steady_clock::now() + kRedrawEvery) {}

Progress::~Progress() {
  if (is_shown_) std::fputs(kEraseLine, stderr);
}

void Progress::keep(const std::string& text) {
  std::fprintf(stderr, "%s%s\n", is_shown_ ? "\r\033[K" : "", text.c_str());
  is_shown_ = false;
}

void Progress::show(const std::string& text) {
  if (!is_wanted_ || std::chrono::steady_clock::now() < next_) return;
  next_ = std::chrono::steady_clock::now() + kRedrawEvery;
  is_shown_ = true;
  std::fputs((kEraseLine + text).c_str(), stderr);
}

}  // namespace plumbline::ctl
