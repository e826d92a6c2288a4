#include "sim/linux/park/command.h"

#include <algorithm>
#include <filesystem>
#include <functional>

#include "sim/linux/park/memory.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor::park {
namespace {

using Description = ParkedCommand::Description;
using CommandNote = Vocabulary<Note::Topic::kProcesses, Description>;

bool is_clock(const MappingPicture& mapping) { return mapping.path.starts_with("/memfd:clock "); }

// Whether a program of this world may have changed what lies at this path of the machine. The
// folders that lead to the checkout do not count, because on some machines the run has made them.
bool has_changed(const std::string& checkout, const std::string& path) {
  const std::string shown = checkout + "/";
  if ((!checkout.empty() && path.starts_with(shown)) ||
      shown.starts_with(path.ends_with('/') ? path : path + "/"))
    return false;
  const auto common = std::ranges::mismatch(path, shown).in1 - path.begin();
  return std::ranges::any_of(temporary_folders(), [&](const std::string& folder) {
    if (!path.starts_with(folder + "/")) return false;
    const std::size_t end = path.find('/', std::max<std::size_t>(common, folder.size() + 1));
    const std::string upper =
        layers_of_shared(folder) + "/upper" + path.substr(0, end).substr(folder.size());
    std::error_code missing;
    return path.size() == folder.size() + 1
               ? !std::filesystem::is_empty(upper, missing)
               : exists(std::filesystem::symlink_status(upper, missing));
  });
}

bool fits(const Host& host, const Description& parked) {
  const Program& program = host.program;
  const auto is_taken = [&](const ParkedCommand::ThreadRecord& thread) {
    return program.threads.contains(thread.id) || program.real_pids.contains(thread.id);
  };
  return std::ranges::none_of(parked.threads, is_taken) &&
         std::ranges::none_of(parked.inputs, std::bind_front(has_changed, host.checkout));
}

Thread make_thread(Children& children, const Description& parked,
                   const ParkedCommand::ThreadRecord& record, pid_t copy) {
  Thread thread{{children, copy}, record.id, record.process};
  for (const ProcessPicture& process : parked.picture.processes) {
    const auto found = std::ranges::find(process.threads, record.tid, &ThreadPicture::tid);
    if (found == process.threads.end()) continue;
    thread.restart_from(found->registers, found->is_at_filter);
    thread.clear_at_exit = found->clear_at_exit;
    thread.scratch = process.place.scratch;
  }
  thread.creator = record.creator;
  thread.death_signal = record.death_signal;
  thread.traps_cpuid = record.traps_cpuid;
  thread.vdso = record.vdso;
  thread.auxiliary_vector = record.auxiliary_vector;
  thread.settings = record.settings;
  return thread;
}

// Returns the ids of the new threads by those of the parked ones.
std::map<pid_t, pid_t> revive(Program& program, CommandId command, const Description& parked) {
  const Picture& picture = parked.picture;
  const Namespaces here;
  const Spaces spaces = {{picture.processes.front().host, &here}};
  FileMaker files(spaces, picture.files);
  for (int i = 0; i < 3; ++i)
    files.pipes[key_of(parked.streams[i])] = program.streams.standard[command].copy_ends(i);
  for (const MappingPicture& mapping : picture.processes.front().mappings) {
    if (is_clock(mapping))
      files.nameless[{mapping.device, mapping.inode}] = open_path(program.clock_page.path());
  }
  Renumbering numbers = renumber_processes(picture, parked.copies);
  files.make_sockets();
  files.open_files(numbers);
  std::map<pid_t, pid_t> threads;
  for (const ProcessPicture& process : picture.processes)
    threads.merge(revive_process(process, files, numbers));
  for (const auto& [inode, socket] : parked.sockets) {
    if (const std::optional<ino_t> copy = numbers.socket(inode)) program.sockets[*copy] = socket;
  }
  return threads;
}

}  // namespace

ParkedCommand::ParkedCommand(const Host& host) {
  const Program& program = host.program;
  require_copy(program.timers.empty() && program.spins.waiting.empty() &&
                   program.streams.records.empty() && host.kernel.last_segment < 0 &&
                   !host.kernel.has_semaphores && !host.has_signalfd,
               "the command has state in the supervisor");
  Picture& picture = description_.picture = {.supervisor = ::getpid(),
                                             .processes = read_processes(host.node, program)};
  require_copy(!picture.processes.empty(), "the command has ended");
  FileReader& reader = reader_.emplace(no_folders_, nameless_, picture.files);
  reader.add_host(host.node);
  for (ProcessPicture& process : picture.processes) {
    reader.read_slots(process);
    read_memory(no_folders_, nameless_, process);
    for (const MappingPicture& mapping : process.mappings)
      require_copy(mapping.source == MappingPicture::Source::kInherited || is_clock(mapping),
                   "the command has shared memory");
  }
  reader.check();
  for (const FilePicture& file : picture.files)
    require_copy(file.kind != FilePicture::Kind::kNameless && file.socket.name.empty(),
                 "the command has a file of its own");

  for (const auto& [id, thread] : program.threads) {
    require_copy(thread.bytes_written == 0 && !thread.has_exited, "a thread is within a call");
    description_.threads.push_back(
        {id, thread.process, thread.creator, thread.tid(), thread.death_signal, thread.traps_cpuid,
         thread.vdso, thread.auxiliary_vector, thread.settings, program.family.at(thread.process)});
  }
  for (const auto& [id, real] : program.real_pids)
    require_copy(!program.family.is_zombie(id), "a process has not waited for its child");
  for (const auto& [inode, socket] : program.sockets)
    description_.sockets.push_back({inode, socket});
  description_.streams.assign_range(program.streams.standard.begin()->second.files());
  description_.inputs.assign_range(program.known_inputs);
  description_.last_reading = program.scheduler.last_reading();
}

void ParkedCommand::freeze() {
  puppets_ = freeze_processes(description_.picture.processes, *reader_, nameless_);
  reader_.reset();
}

Note ParkedCommand::copy() {
  description_.copies = fork_all(puppets_);
  return CommandNote::encode(description_);
}

bool adopt_command(Host& host, CommandId command, const KeeperAddress& keeper) {
  const Descriptor connection =
      call_keeper(borrow_socket_of(keeper), KeeperCall::Purpose::kCopyCommand);
  const std::vector<Note> answer =
      connection.get() < 0 ? std::vector<Note>() : receive_notes(connection.get());
  if (answer.empty()) throw killed_from_outside(SIGKILL);
  const auto parked = CommandNote::decode_as<Description>(answer.front());
  Program& program = host.program;
  std::map<pid_t, pid_t> copies;
  try {
    require_copy(fits(host, parked), "it does not fit");
    copies = revive(program, command, parked);
  } catch (const NoCopy&) {
    kill_copies(parked.copies);
    return false;
  }
  for (const ParkedCommand::ThreadRecord& record : parked.threads)
    program.adopt(command, make_thread(program.children, parked, record, copies.at(record.tid)),
                  record.member);
  program.scheduler.work_until(parked.last_reading);
  for (const std::string& path : parked.inputs) {
    if (program.known_inputs.insert(path).second) program.new_inputs.push_back(path);
  }
  return true;
}

}  // namespace plumbline::supervisor::park
