#include "sim/supervisor/traced/spin.h"

#include "sim/supervisor/traced/program.h"

namespace plumbline::programs::supervisor {

std::optional<int> run_to_next_stop(Program& program, Thread& thread, int signal) {
  return program.strace ? program.strace->run(thread.id, thread, signal) : thread.run(signal);
}

}  // namespace plumbline::programs::supervisor
