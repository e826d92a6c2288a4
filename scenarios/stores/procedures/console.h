#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "nodes/service/diagnosis/diagnosis.h"
#include "scenarios/stores/procedures/judge.h"

namespace plumbline::procedures {

// What `plumbctl status` shows, with all machines that run as its servers.
struct Overview {
  diagnosis::Diagnosis diagnosis;
  Machine* best = nullptr;  // the leader, or the member that knows most
  std::set<NodeId> members;
  std::map<NodeId, std::uint64_t> last_index;  // by machine
  bool exits_with_0 = false;
  bool is_changing = false;  // its members or partitions

  bool is_whole() const { return exits_with_0 && diagnosis.findings.empty() && !is_changing; }
};

// The commands that the operator types. Each waits for its end.
class Console {
 public:
  Console(Yield& yield, World& world, Site& site, Judge& judge, std::uint32_t client)
      : site(site), judge(judge), yield_(yield), world_(world), client_(client) {}

  Overview status();
  // Drains the node first if it has partitions. Returns whether the store has accepted the removal.
  bool remove(NodeId node, bool is_forced = false);
  std::shared_ptr<const Backup> back_up();
  // Begins `plumbd recover`, which ends by itself.
  void recover(Machine& machine, bool from_aside);
  // For the actions kRefill, kRestoreRecord, kPromote and kReset.
  void send(const Advice& advice);

  // A member that has used up its reserve cannot store deletes, and keeps its copy. If calls have
  // found it so for some time, and it alone is full, it is started on an empty directory.
  void rebuild_full_laggard();

  // Whether the store of these machines takes a write within some seconds.
  bool serves();
  // Asks every 300 ms until `holds` is true, `time` has passed, or the judge has objected.
  bool holds_within(Duration time, const std::function<bool()>& holds);
  // The same for a second cluster, whose keys the judge does not know.
  bool serves_apart(const Machine& machine);
  bool read(const Machine& machine, std::int64_t key) {
    return judge.read(yield_, world_, machine, key);
  }
  void sleep(Duration time) { world_.tasks.sleep_until(yield_, world_.clock.now() + time); }
  TrueTime now() const { return site.simulation.now(); }

  Site& site;
  Judge& judge;
  // The operator has decided that this cluster is to go on; zero: no decision was needed.
  std::uint64_t chosen = 0;

 private:
  Instant soon() const { return world_.clock.now() + seconds(6); }
  http1::Reply ask(const Machine& machine, const http1::Request& request);
  std::optional<wire::Status> ask_status(const Machine& machine);
  std::optional<diagnosis::Report> ask_report(const Machine& machine, bool& is_changing);
  void add_partitions(Overview& overview);
  void control(const Machine& machine, const char* method,
               const google::protobuf::MessageLite& request);

  Yield& yield_;
  World& world_;
  const std::uint32_t client_;
  std::optional<std::pair<NodeId, TrueTime>> full_laggard_;  // and since when
};

}  // namespace plumbline::procedures
