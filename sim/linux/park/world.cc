#include "sim/linux/park/world.h"

#include <fcntl.h>
#include <unistd.h>

#include <ranges>

#include "sim/linux/files/real_file.h"
#include "sim/linux/machine/split_overlay.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor::park {

ParkedWorld::ParkedWorld(WorldParts parts) : parts_(std::move(parts)) {
  require_copy(!has_split_folders(), "a temporary folder or one of HOST_FOLDERS has a mount in it");
  // The checks that fail most often are the cheap ones, and come first.
  for (const Host* host : parts_.hosts) {
    for (const auto& model : host->models) model->check_copy();
  }
  for (const Host* host : parts_.hosts) {
    parts_.spaces.at(host->node)->enter();
    std::ranges::move(read_processes(host->node, host->program),
                      std::back_inserter(picture_.processes));
  }
  add_folders();
  FileReader& reader = reader_.emplace(folders_, nameless_, picture_.files);
  for (const Host* host : parts_.hosts) {
    parts_.spaces.at(host->node)->enter();
    reader.add_host(host->node);
    for (ProcessPicture& process : picture_.processes) {
      if (process.host == host->node) reader.read_slots(process);
    }
  }
  picture_.slots = reader.read_own_slots(own_descriptors_);
  reader.check();
  for (ProcessPicture& process : picture_.processes) {
    parts_.spaces.at(process.host)->enter();
    read_memory(folders_, nameless_, process);
  }
  for (const auto& [id, kernel] : parts_.kernels) {
    parts_.spaces.at(id)->enter();
    segments_.try_emplace(id, *kernel);
  }
}

void ParkedWorld::add_folders() {
  const Descriptor no_overlay;
  parts_.spaces.at(0)->enter();
  for (const char* path : {"/dev", "/sys", "/run"}) folders_.add(0, path, no_overlay);
  folders_.add(0, kHostsFolder, no_overlay, kSharedLayers);
  for (std::int64_t node = 1; node <= parts_.servers; ++node)
    folders_.add(0, folder_of_host(node), no_overlay, kLayersOfHost);
  for (const std::string& path : temporary_folders())
    folders_.add(0, path, open_path(layers_of_shared(path) + "/upper"));
  for (const auto& [id, kernel] : parts_.kernels) {
    parts_.spaces.at(id)->enter();
    folders_.add(id, "/dev/shm", no_overlay);
  }
  for (const Host* host : parts_.hosts) {
    parts_.spaces.at(host->node)->enter();
    for (const auto& [path, root] : host->roots.all) {
      if (root.can_change)
        folders_.add(host->node, path == "/" ? path : path.substr(0, path.size() - 1), root.upper);
    }
  }
}

// The kernel will name the supervisor as the maker of each copy.
void ParkedWorld::remember_ids() {
  for (const Host* host : parts_.hosts) {
    Program& program = host->program;
    for (const FilePicture& file : picture_.files) {
      const ThreadId peer = program.id_of(file.socket.peer_process);
      if (file.host == host->node && peer != 0) program.sockets[file.status.st_ino].peer = peer;
    }
    for (const auto& [id, segment] : segments_.at(-host->node).all()) {
      SegmentUsers& users = host->kernel.copied_segments[id];
      if (const ThreadId maker = program.id_of(segment.status.shm_cpid)) users.maker = maker;
      if (const ThreadId last = program.id_of(segment.status.shm_lpid)) users.last = last;
    }
  }
}

void ParkedWorld::freeze() {
  remember_ids();
  puppets_ = freeze_processes(picture_.processes, *reader_, nameless_);
  reader_.reset();
  // A user has a limited number of pipes with their full size. The numbers stay taken.
  const Descriptor nothing = open_path("/");
  for (const Slot& slot : picture_.slots) ::dup3(nothing.get(), slot.number, O_CLOEXEC);
}

std::vector<pid_t> ParkedWorld::copy_processes() { return fork_all(puppets_); }

void ParkedWorld::revive(const std::vector<pid_t>& copies) const {
  Renumbering numbers = renumber_processes(picture_, copies);
  FileMaker files(parts_.spaces, picture_.files);
  folders_.copy();
  files.make_sockets();
  folders_.renumber(numbers);
  files.nameless = nameless_.copy(parts_.spaces, folders_, numbers);
  files.open_files(numbers);
  files.install_own(picture_.slots);
  for (const auto& [id, segments] : segments_) {
    parts_.spaces.at(id)->enter();
    segments.copy();
  }
  renumber_records(numbers);
  for (const auto& [id, kernel] : parts_.kernels)
    change_keys(kernel->inodes, std::bind_front(&Renumbering::file, &numbers));
  for (const Host* host : parts_.hosts) {
    parts_.spaces.at(host->node)->enter();
    std::map<pid_t, pid_t> threads;
    for (const ProcessPicture& process : picture_.processes) {
      if (process.host == host->node) threads.merge(revive_process(process, files, numbers));
    }
    host->program.follow_fork(threads, numbers);
    for (const auto& model : host->models) model->follow_fork(numbers);
  }
  for (const auto& [id, segments] : segments_) {
    parts_.spaces.at(id)->enter();
    segments.complete();
  }
  nameless_.seal(files.nameless);
}

}  // namespace plumbline::supervisor::park
