#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "nodes/partition/reads.h"
#include "nodes/service/backup/slow_readers.h"

namespace plumbline::partition {

// The states that this node keeps readable for backups. backup.cc has the protocol.
class Pins {
 public:
  // A backup that sends no call for this long is given up.
  static constexpr Duration kKeptFor = seconds(120);

  Pins(Context& context, Writer& writer, Reads& reads);

  // A call of the kind PIN, READ_PIN, KEEP_PINS or DROP_PINS.
  mkv::Reply answer(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline);

 private:
  struct Backup {
    std::map<GroupId, Reading> groups;
    Instant end;
    TimerId timer;
    std::shared_ptr<backup::KeptReader> reader;  // it waits from each call to the next
  };

  mkv::Reply pin(Yield& yield, GroupId group, const std::string& name, Instant deadline);
  mkv::Reply read(Yield& yield, const Reading& at, const Bytes& from);
  void drop_when_due(const std::string& name);
  void drop(const std::string& name);
  std::uint64_t count_changes() const;

  Context& context_;
  Writer& writer_;
  Reads& reads_;
  std::map<std::string, Backup> backups_;
  backup::SlowReaders readers_;
};

}  // namespace plumbline::partition
