#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "nodes/partition/client/client.h"
#include "real/ctl/keys.h"
#include "real/ctl/report.h"
#include "real/ctl/session.h"

// What the commands need of a partitioned store.
namespace plumbline::ctl {

bool is_partitioned(const std::vector<ServerStatus>& servers);

// Operations on single keys.
class PartitionedKeys {
 public:
  // `patience` is the time that one server has to answer. A write is not repeated, so it should
  // have all the time. REQUIRES: a server can be reached.
  PartitionedKeys(Session& session, Yield& yield, const std::vector<ServerStatus>& servers,
                  Duration patience);

  Answer get(const Bytes& key);
  Answer put(const Bytes& key, const Bytes& value, std::optional<std::uint64_t> etag = {});
  Answer remove(const Bytes& key);
  Answer compare_and_swap(const Bytes& key, const std::optional<Bytes>& expected,
                          const Bytes& value);

 private:
  partition::Client store_;
  Yield& yield_;
  Instant deadline_;
};

// Runs the command on a fiber, with the token of PLUMBCTL_TOKEN. Reports another kind of store
// instead.
Report with_partitions(Session& session,
                       const std::function<Report(Yield&, partition::Client&)>& command);

// Both add a table of the partitions to the report, and a line for each range that misses replicas.
void show_partitions(const std::vector<mkv::Partition>& partitions, Report& report);
// `emptied` are nodes without their data, whose members the registry has yet to replace.
void list_partitions(Session& session, Report& report, const std::set<NodeId>& emptied = {});

}  // namespace plumbline::ctl
