#pragma once

#include <optional>
#include <string>
#include <vector>

#include "network/partition/messages.pb.h"
#include "nodes/base/advice.h"
#include "nodes/service/diagnosis/report.h"

// What `plumbctl status` concludes from the reports of the servers. Functions without I/O.
namespace plumbline::diagnosis {

struct Finding {
  std::string problem;
  std::string server;  // that has the problem; empty if it has not answered
  Advice advice;
  std::optional<Advice> if_gone = {};  // what the first advice needs may be gone for good
};

// One line, without its end.
std::string sentence_of(const Finding& finding);

struct Diagnosis {
  std::uint64_t store = 0;  // the one that the operator means; zero: no server knows an identity
  bool is_one = true;       // no server has another store
  bool has_member = true;   // a member has answered
  std::vector<Finding> findings = {};
  std::vector<std::string> remarks = {};  // that need no action for the store's sake
  bool awaits_members = false;            // the store is new, and refuses clients until they join
};

// The named servers decide. If they have several stores, this is the likeliest one.
std::uint64_t choose_store(const std::vector<Report>& reports);

Diagnosis diagnose(const std::vector<Report>& reports);

// For a range of a partitioned store that misses replicas.
Finding diagnose_range(const mkv::Partition& range);

}  // namespace plumbline::diagnosis
