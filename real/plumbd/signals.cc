#include "real/plumbd/signals.h"

#include <signal.h>
#include <unistd.h>

#include <string_view>

#include "nodes/base/assert_trap.h"
#include "real/plumbd/exit_code.h"
#include "real/plumbd/line_queue.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/supervisor.h"

namespace plumbline::process {
namespace {

constexpr unsigned kStopLimitSeconds = 9;

sigset_t hang_up() {
  sigset_t only;
  ::sigemptyset(&only);
  ::sigaddset(&only, SIGHUP);
  return only;
}

// The first process of a container ignores each signal that has no handler.
void end_now(int /*signal*/) {
  const std::string_view line =
      logs_as_json() ? "{\"level\":\"error\",\"message\":\"did not stop in time, and ends now\"}\n"
                     : "plumbd: did not stop in time, and ends now\n";
  [[maybe_unused]] const ssize_t written =
      is_writable(STDERR_FILENO) ? ::write(STDERR_FILENO, line.data(), line.size()) : 0;
  ::_exit(static_cast<int>(Exit::kHalted));
}

}  // namespace

// Before the node begins there is nothing to end in good order.
void mind_signals() {
  for (const int number : {SIGTERM, SIGINT}) {
    ::signal(number, [](int) { ::_exit(static_cast<int>(Exit::kStopped)); });
  }
  ::signal(SIGALRM, end_now);
  // A failed assertion prints its line itself, which must not keep the process alive.
  set_assert_trap([](const std::string& /*sentence*/) {
    ::alarm(kStopLimitSeconds);
    flush_log();
  });
  // `systemctl reload` must not end a node that has no file to read again.
  if (is_supervised()) ::signal(SIGHUP, SIG_IGN);
  const sigset_t held = hang_up();
  ::pthread_sigmask(SIG_BLOCK, &held, nullptr);
}

void let_hang_up() {
  const sigset_t held = hang_up();
  ::pthread_sigmask(SIG_UNBLOCK, &held, nullptr);
}

void begin_to_stop(NodeId self, int signal) {
  log_notice(self, {Notice::Level::kInfo, std::string("stops, as ") +
                                              (signal == SIGINT ? "SIGINT" : "SIGTERM") + " asks"});
  ::alarm(kStopLimitSeconds);
  announce_stopping();
}

}  // namespace plumbline::process
