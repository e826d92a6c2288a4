#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/base/time.h"
#include "scenarios/subjects/common/assertions/tally.h"
#include "sim/linux/records/record_folder.h"

namespace plumbline::harness {

// What the programs of a real run have asserted.
//
// Invariant: each log has its own folder for records, which is read before each start of its
// command. So the SDK of one command, which truncates its file, erases no record of another.
class CommandRecords {
 public:
  // Hosts have their own temporary files, so their folders need a `parent` that all of them share.
  explicit CommandRecords(std::string parent) : parent_(std::move(parent)) {}

  // For a command that is about to start, and that prints to this log.
  std::vector<std::string> variables_for(const std::string& log, TrueTime now);
  void follow(TrueTime now);
  // After the run. Errors: kIo if a command has had no folder.
  Status finish(TrueTime now);
  const assertions::Tally& tally() const { return tally_; }

 private:
  const std::string parent_;
  std::map<std::string, std::unique_ptr<records::RecordFolder>> folders_;  // by the name of the log
  assertions::Tally tally_;
  Status status_;
};

}  // namespace plumbline::harness
