#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/client/client.h"
#include "scenarios/stores/partition/log_model.h"

namespace plumbline::scenarios::reference {

// Only the workload partition-requests writes the keys from this one on. No history has them, so
// they may be purged, and get any stages.
inline constexpr const char* kFirstJudgedKey = "x";

// A call of the data service.
struct DataCall {
  std::string method;
  Operations operations = {};  // of Get, Remove, Upsert and Txn
  mkv::ScanRequest scan = {};
  mkv::BinlogRequest binlog = {};
  bool is_malformed = false;
};

// Judges answers of the data service. A write must match exactly one execution in the logs. A read
// or a refusal must match the model at some tick between the call and the answer.
class DataJudge {
  struct Open {
    DataCall call;
    Tick since = 0;
    std::vector<Execution> executions = {};
    bool is_executed = false;  // one of them matches no other call
  };

 public:
  using Ticket = std::list<Open>::iterator;

  DataJudge(Fail fail, const LogModel& model) : fail_(std::move(fail)), model_(model) {}

  Ticket invoke(DataCall call);
  void answer(Ticket ticket, const partition::Outcome& outcome);
  void note_execution(const Execution& execution);
  // All replicas of the group's in-sync set have the entries up to this one.
  void note_in_sync(std::uint32_t group, LogIndex index);
  // A node may report an outdated partition, but only one that has existed.
  void check_route(const mkv::Partition& partition) const;

 private:
  bool held_once(const Open& open, const std::function<bool(Tick)>& holds) const;
  Evaluation evaluate_at(const DataCall& call, Tick tick) const;
  bool may_refuse(const Open& open) const;
  bool is_right(const Open& open, const mkv::Response& response);
  bool fits_read(const DataCall& call, const mkv::Response& response, Tick tick) const;
  bool fits_scan(const mkv::ScanRequest& scan, const mkv::Response& response, Tick tick) const;
  bool fits_binlog(const mkv::BinlogRequest& request, const mkv::Response& response,
                   Tick tick) const;

  Fail fail_;
  const LogModel& model_;
  std::list<Open> open_;  // also writes with an unknown outcome
  std::map<std::uint32_t, LogIndex> in_sync_;
};

}  // namespace plumbline::scenarios::reference
