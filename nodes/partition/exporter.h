#pragma once

#include <map>
#include <string>

#include "nodes/base/ledger_marks.h"
#include "nodes/partition/client/backup.h"
#include "nodes/partition/reads.h"

namespace plumbline::partition {

// Writes snapshots for operators, while the partitions go on serving (R-mkv-7). A snapshot is
// written in another folder, synced, and then renamed into kExportsFolder.
class Exporter {
 public:
  Exporter(Context& context, Reads& reads);

  // Returns when the content is fixed.
  mkv::Reply begin(Yield& yield, GroupId group, const std::string& name, Instant deadline);
  // The same with what this node's replica has applied, which needs no leader.
  mkv::Reply begin_own(Yield& yield, GroupId group, const std::string& name, Instant deadline);

 private:
  mkv::Reply begin_writing(Yield& yield, Reading at, const std::string& name);
  Status write(Yield& yield, const Reading& at, const std::string& name);
  Result<Manifest> write_rows(Yield& yield, const Reading& at, const std::string& path) const;

  Context& context_;
  Reads& reads_;
  std::map<std::string, marks::Holding> open_;
  fiber::Mutex writing_;
};

}  // namespace plumbline::partition
