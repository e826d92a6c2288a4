#include "sim/linux/supervisor/supervisor.h"

#include <unistd.h>

#include <optional>
#include <utility>

#include "sim/linux/coverage/table.h"
#include "sim/linux/park/keeper.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/protocol/process_notes.h"
#ifdef PLUMBLINE_TRACING
#include "sim/linux/debug/core_dumper.h"
#include "sim/linux/debug/race_observer.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/threads/program.h"
#endif

namespace plumbline::supervisor {

int supervise([[maybe_unused]] const std::vector<std::string>& command,
              [[maybe_unused]] std::chrono::milliseconds hang_after) {
  using namespace supervisor;
  coverage::Table::inherit();
  std::string buffer;
  try {
    std::optional<Step> step = read_step(buffer);
    if (!step) return 0;
#ifdef PLUMBLINE_TRACING
    Children children(hang_after);
    CoreDumper cores(step->cores);
    RaceObserver race(step->cores.race_file);
    Program program(command, *step, children);
    program.cores = &cores;
    program.race = &race;
    const auto take_calls = [&](bool has_stopped) {
      return program.strace ? program.strace->take_lines(has_stopped) : "";
    };
    for (; step; step = read_step(buffer)) {
      if (step->request == Step::Request::kTakeStacks)
        throw Stopped{"stacks", "", stacks_of_program(program)};
      try {
        if (step->request == Step::Request::kWriteCores) {
          cores.dump_all(program);
        } else {
          program.run(*step);
        }
        write_all(STDOUT_FILENO, core_lines(cores.take_written()));
      } catch (Stopped& stopped) {
        cores.dump_hang(program, stopped);
        write_all(STDOUT_FILENO, core_lines(cores.take_written()));
        const std::vector<std::string> inputs = program.new_inputs;
        const std::string calls = take_calls(true);
        if (stopped.kind == "hang") stopped.stacks = stacks_of_program(program, /*has_hung=*/true);
        write_all(STDOUT_FILENO,
                  stopped_line(stopped, inputs, calls, program.preempter.take_preemptions()));
        return 1;
      }
      write_all(STDOUT_FILENO,
                done_line(program.next_deadline(), program.streams.standard.at(0).unfinished(),
                          std::exchange(program.new_inputs, {}), take_calls(false),
                          program.preempter.take_preemptions()));
    }
    return 0;
#else
    throw cannot_trace("this build is not for x86-64, or lacks libseccomp");
#endif
  } catch (const Stopped& stopped) {
    write_all(STDOUT_FILENO, stopped_line(stopped));
    return 1;
  }
}

int supervise_hosts() {
  using namespace supervisor;
  coverage::Table::inherit();
  park::begin_group(kLifeline);
#ifdef PLUMBLINE_TRACING
  return serve_hosts();
#else
  const Stopped stopped{"cannot-trace",
                        "this build is not for x86-64, or lacks libseccomp; use `plumbline real`"};
  for (park::Keeper keeper((Descriptor(STDIN_FILENO)));;)
    send_notes(keeper.next_call().connection.get(), {process_note::ToSimulator::encode(stopped)});
#endif
}

}  // namespace plumbline::supervisor
