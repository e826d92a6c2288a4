#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "scenarios/subjects/command/crash_points/plan.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"

namespace plumbline::servers {

// What all seeds of `crash --server` share: one run without faults, and the plan for its points.
class RecordedServer {
 public:
  // REQUIRES: the scenario has crash points, but is not drawn for one.
  RecordedServer(scenarios::System system, scenarios::Scenario scenario,
                 std::shared_ptr<const PreparedServer> server);
  RecordedServer(const RecordedServer&) = delete;
  RecordedServer& operator=(const RecordedServer&) = delete;

  const scenarios::Scenario& scenario() const { return scenario_; }
  // Only the first call runs the server. Errors: kInvalid, if that run is no pass or has no point.
  Status record();
  // Whether record() has found that this run is no pass.
  bool has_failed() const { return work_ && !work_->passes; }
  scenarios::CrashSeed draw(std::uint64_t seed);
  // See crash::find_saved_case(). It does nothing if the run is no pass even without a crash.
  void find_saved_case(scenarios::CrashSpec& saved);
  // `drawn` is the scenario with the points of one seed. This object outlives the cluster.
  std::unique_ptr<scenarios::SimCluster> make_cluster(const scenarios::System& system,
                                                      const scenarios::Scenario& drawn,
                                                      sim::Options options);

 private:
  struct Recording {
    std::shared_ptr<crash::CallLog> log;
    Status passes;
  };

  std::unique_ptr<ServerCluster> cluster_for(CrashRun crash_run, const scenarios::System& system,
                                             const scenarios::Scenario& scenario,
                                             sim::Options options) const;
  scenarios::RunResult run(const CrashRun& crash_run) const;
  Recording record_after(const CrashRun::Points& points) const;
  std::shared_ptr<crash::CallLog> recover(const scenarios::CrashPoint& point) const;
  std::optional<crash::Finding> explain(CrashRun::Points points, const crash::IsKnown& is_known);

  const scenarios::System system_;
  const scenarios::Scenario scenario_;
  const std::shared_ptr<const PreparedServer> server_;
  std::optional<Recording> work_;
  std::optional<crash::Plan> plan_;
};

}  // namespace plumbline::servers
