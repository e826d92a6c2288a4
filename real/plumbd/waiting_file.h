#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "network/wire/messages.pb.h"
#include "real/asio/posix_file.h"

// The file WAITING in the data directory of an empty node has its wire::Status. `plumbd init` may
// run there without the node's flags, as under `kubectl exec`, and learns them from this file. The
// file counts only while the node has it locked.
namespace plumbline::process {

class WaitingFile {
 public:
  explicit WaitingFile(std::string directory) : name_(std::move(directory) + "/WAITING") {}
  ~WaitingFile() { remove(); }
  WaitingFile(const WaitingFile&) = delete;
  WaitingFile& operator=(const WaitingFile&) = delete;

  // After a failure, the next call tries again.
  void write(const wire::Status& status);
  void remove();
  // Nothing if no other process waits on the directory. Blocks for some seconds at most, until that
  // process has asked its peers.
  std::optional<wire::Status> read() const;

 private:
  const std::string name_;
  std::unique_ptr<real::Descriptor> locked_;
  std::string written_;
};

}  // namespace plumbline::process
