// The life of a supervisor of hosts. It begins as the fork of a keeper, and answers the requests of
// one run. If that run parks its world, the supervisor becomes a keeper itself.
//
//     first keeper --fork--> supervisor --Park--> keeper --fork--> supervisor --Park--> ...
//
// Invariant: a keeper runs no program, and returns from its loop only in a fork.

#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <memory>

#include "sim/linux/park/command.h"
#include "sim/linux/park/keeper.h"
#include "sim/linux/supervisor/all_hosts.h"
#include "sim/linux/supervisor/filter.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

using process_note::ToSimulator;
using process_note::ToSupervisor;

template <class Answer>
void answer_with(const Answer& answer) {
  send_notes(STDIN_FILENO, {ToSimulator::encode(answer)});
}

// The models may name processes and files that this supervisor does not have.
template <class Answer>
[[noreturn]] void give_up(const Answer& answer) {
  answer_with(answer);
  ::_exit(0);
}

// The simulator makes a new connection for each fork.
void become_keeper(AllHosts& hosts, const park::Keeper& keeper) {
  answer_with(process_note::Parked{keeper.address(), hosts.cpu_times()});
  ::dup2(STDERR_FILENO, STDIN_FILENO);
}

// The simulator goes back to an earlier snapshot if a fork fails.
void keep_world(AllHosts& hosts, park::ParkedWorld& world) {
  std::vector<pid_t> copies;
  try {
    world.freeze();
    park::Keeper keeper;
    become_keeper(hosts, keeper);
    for (bool is_fork = false; !is_fork;) {
      KeeperCall call = keeper.next_call();
      copies = world.copy_processes();
      is_fork = keeper.fork(std::move(call.connection));
    }
  } catch (const NoCopy& obstacle) {
    give_up(process_note::Parked{.obstacle = obstacle.reason});
  }
  try {
    hosts.begin_fork();
    world.revive(copies);
  } catch (const NoCopy& obstacle) {
    park::kill_copies(copies);
    give_up(Stopped{"cannot-start", obstacle.reason});
  } catch (const Stopped& stopped) {
    park::kill_copies(copies);
    give_up(stopped);
  }
  answer_with(process_note::Ready{::getpid()});
}

[[noreturn]] void keep_command(AllHosts& hosts, park::ParkedCommand& command) {
  try {
    command.freeze();
    park::Keeper keeper;
    become_keeper(hosts, keeper);
    for (;;) {
      const KeeperCall call = keeper.next_call();
      send_notes(call.connection.get(), {command.copy()});
    }
  } catch (const NoCopy& obstacle) {
    give_up(process_note::Parked{.obstacle = obstacle.reason});
  }
}

void try_to_park(AllHosts& hosts, bool is_of_command) {
  const park::WorldParts parts = hosts.parts();
  std::optional<park::ParkedWorld> world;
  std::optional<park::ParkedCommand> command;
  try {
    if (is_of_command) {
      parts.spaces.at(parts.hosts.front()->node)->enter();
      command.emplace(*parts.hosts.front());
    } else {
      world.emplace(parts);
    }
  } catch (const NoCopy& obstacle) {
    return answer_with(process_note::Refusal{obstacle.reason});
  }
  return world ? keep_world(hosts, *world) : keep_command(hosts, *command);
}

void serve_run() {
  answer_with(process_note::Ready{::getpid()});
  const std::vector<Note> first = receive_notes(STDIN_FILENO);
  if (first.empty()) return;
  AllHosts hosts(ToSupervisor::decode_as<process_note::Open>(first.front()));
  answer_with(process_note::Done{});
  for (std::vector<Note> notes; !(notes = receive_notes(STDIN_FILENO)).empty();) {
    const Note& request = notes.front();
    if (ToSupervisor::holds<process_note::BeginStep>(request)) {
      send_notes(STDIN_FILENO, hosts.step(notes));
    } else if (ToSupervisor::holds<process_note::RunOn>(request)) {
      send_notes(STDIN_FILENO, hosts.run_on(notes));
    } else if (ToSupervisor::holds<process_note::AskRoot>(request)) {
      answer_with(process_note::Root{
          hosts.root_of(ToSupervisor::decode_as<process_note::AskRoot>(request).node)});
    } else if (ToSupervisor::holds<process_note::Park>(request)) {
      try_to_park(hosts, ToSupervisor::decode_as<process_note::Park>(request).is_of_command);
    } else {
      answer_with(hosts.close());
      ::_exit(0);  // the kernel takes the mounts apart
    }
  }
}

}  // namespace

int serve_hosts() {
  std::signal(SIGPIPE, SIG_IGN);
  std::optional<Stopped> obstacle;
  try {
    become_root();
  } catch (const Stopped& stopped) {
    obstacle = stopped;
  }
  // Once for all forks.
  fixed_processor();
  temporary_folders();
  filter_code(Passing::kOfHost);
  for (park::Keeper keeper(Descriptor(::dup(STDIN_FILENO)));
       !keeper.fork(keeper.next_call().connection);)
    continue;
  try {
    if (obstacle) throw *obstacle;
    serve_run();
    return 0;
  } catch (const Stopped& stopped) {
    answer_with(stopped);
  } catch (const std::filesystem::filesystem_error& error) {
    answer_with(Stopped{"cannot-start", error.what()});
  }
  return 0;
}

}  // namespace plumbline::supervisor
