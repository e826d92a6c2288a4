#pragma once

#include <map>
#include <span>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/park/picture.h"

// Unix sockets, which are the only ones that programs have. All functions throw NoCopy.
namespace plumbline::supervisor::park {

// Reads sockets without changing them.
class SocketReader {
 public:
  // Asks the kernel for the sockets of the present namespace, which is that of this host.
  void add_host(HostId host);
  // Completes the picture. `folder` is the working directory of a process that has the socket.
  void read(const Descriptor& socket, const std::string& folder, FilePicture& file);
  // After read() for all of them.
  void check(std::span<const FilePicture> files) const;

 private:
  struct Facts {
    HostId host = 0;
    SocketPicture socket = {};
    unsigned waiting = 0;  // connections of a listener
    int memory = 0;        // that its unread bytes take at the peer
  };
  std::map<ino_t, Facts> facts_;
};

// Makes the sockets of one host in the present namespaces, with their names and unread bytes.
// `made` has one descriptor for each of `files`.
void make_sockets(HostId host, std::span<const FilePicture> files, std::vector<Descriptor>& made);

}  // namespace plumbline::supervisor::park
