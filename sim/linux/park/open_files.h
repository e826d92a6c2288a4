#pragma once

#include <array>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "sim/linux/park/nameless.h"
#include "sim/linux/park/sockets.h"

// The descriptors of processes, and what they lead to. All functions throw NoCopy.
namespace plumbline::supervisor::park {

// Adds the open files of a world to a picture.
//
// Order of calls: add_host() and read_slots(), in each host's namespaces; read_own_slots();
// check(). Up to there, nothing changes. freeze() and take_unread_bytes() then read what cannot be
// read twice.
class FileReader {
 public:
  FileReader(const Folders& folders, NamelessFiles& nameless, std::vector<FilePicture>& files)
      : folders_(folders), nameless_(nameless), files_(files) {}

  void add_host(HostId host) { sockets_.add_host(host); }
  void read_slots(ProcessPicture& process);
  // Of these descriptors of the supervisor, those that lead to something that a fork must not
  // share.
  std::vector<Slot> read_own_slots(const std::vector<int>& numbers);
  void check() const;

  void freeze(Puppet& puppet, const ProcessPicture& process);
  void take_unread_bytes();

 private:
  std::size_t add_file(Descriptor copy, HostId host, const std::string& folder,
                       const std::string& info);
  void read_file(const Descriptor& copy, const std::string& folder, const std::string& info,
                 FilePicture& file);

  const Folders& folders_;
  NamelessFiles& nameless_;
  std::vector<FilePicture>& files_;
  std::vector<Descriptor> copies_;  // one for each of `files_`
  std::multimap<FileKey, std::size_t> indexes_;
  std::set<std::size_t> owned_;
  SocketReader sockets_;
};

// The descriptors that this process has, beyond the standard ones.
std::vector<int> own_descriptors();

// Makes the open files of a picture anew. It holds them until it is destroyed.
//
// Order of calls: make_sockets(); open_files(); then for each process install() and complete().
class FileMaker {
 public:
  FileMaker(const Spaces& spaces, std::span<const FilePicture> files)
      : spaces_(spaces), files_(files), made_(files.size()) {}

  void make_sockets();
  // With their positions, locks and unread bytes.
  void open_files(Renumbering& numbers);
  // REQUIRES: the only descriptor of the process is `supervisor`, a pidfd. This closes it.
  void install(Puppet& puppet, long supervisor, const ProcessPicture& process) const;
  // Adds the items of epolls, and the locks that any close() in the process would release.
  void complete(Puppet& puppet, const ProcessPicture& process) const;
  // In place of the supervisor's present ones.
  void install_own(std::span<const Slot> slots) const;

  // By the keys of the parked ones. The caller makes the files without a name, and may bring pipes.
  std::map<FileKey, Descriptor> nameless;
  std::map<FileKey, std::array<Descriptor, 2>> pipes;

 private:
  Descriptor open_pipe(const FilePicture& file);
  Descriptor open_file(const FilePicture& file);

  const Spaces& spaces_;
  std::span<const FilePicture> files_;
  std::vector<Descriptor> made_;
};

}  // namespace plumbline::supervisor::park
