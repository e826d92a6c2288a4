#include "sim/linux/hosts/parked_runtimes.h"

#include <algorithm>

#include "sim/linux/hosts/supervisor_process.h"

namespace plumbline::hosts {

supervisor::KeeperAddress find_parked_runtime(const Note& open, std::int64_t wall_ns,
                                              supervisor::process_note::Launch launch) {
  using namespace supervisor::process_note;
  constexpr std::int64_t kNode = 65'535;  // which is no server
  constexpr std::int64_t kStartNsMax = 2'000'000'000;
  const auto is_silent = [](const Note& note) {
    return note.topic == Note::Topic::kProcesses &&
           (ToSimulator::holds<Done>(note) || ToSimulator::holds<MachineFile>(note) ||
            ToSimulator::holds<Held>(note));
  };

  SupervisorProcess supervisor(SupervisorProcess::Sharing::kCommand);
  if (!is_silent(supervisor.exchange({open}).back())) return {};
  launch.command = 1;
  std::vector<Note> notes = {ToSupervisor::encode(Start{launch.salt, 1}),
                             ToSupervisor::encode(HoldAtFirstUse{{"/run", "/dev/shm"}}),
                             ToSupervisor::encode(launch)};
  for (std::int64_t now = 0; now < kStartNsMax; notes.clear()) {
    notes.insert(notes.begin(), ToSupervisor::encode(BeginStep{kNode, now, wall_ns + now}));
    const std::vector<Note> answer = supervisor.exchange(notes);
    if (!std::ranges::all_of(answer, is_silent)) break;
    if (std::ranges::any_of(answer, ToSimulator::holds<Held>))
      return supervisor.park_command(/*is_fit=*/true);
    now = std::max(
        now + kStepGapMinNs,
        ToSimulator::decode_as<Done>(answer.back()).next_deadline_ns.value_or(kStartNsMax));
  }
  return supervisor.park_command(/*is_fit=*/false);
}

}  // namespace plumbline::hosts
