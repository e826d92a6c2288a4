#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/run/run_result.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/command/command_host.h"
#include "scenarios/subjects/command/crash_points/call_log.h"
#include "scenarios/subjects/command/crash_points/plan.h"

namespace plumbline::commands {

// What all seeds of a plain command share. The process of a seed inherits it.
class PreparedCommand {
 public:
  // REQUIRES: the scenario has a command, whose folder is settled.
  explicit PreparedCommand(const scenarios::Scenario& scenario);
  PreparedCommand(const PreparedCommand&) = delete;

  // Runs the setup, and tries the work. With crash points it records the work, and tries the check
  // before and after it. Errors: kInvalid, with what the user has to correct.
  Status run_preflight();
  // The errand at which that has failed, if any.
  const std::optional<Errand>& failed_errand() const { return failed_; }
  const inputs::Inputs& inputs() const { return inputs_; }
  // What the preflight has found about the weakness of the check.
  const std::vector<std::string>& cautions() const { return cautions_; }
  const std::vector<scenarios::Gap>& gaps() const { return gaps_; }
  const hosts::Options& hosts() const { return hosts_; }
  Errand work() const;
  // Of a test program: how many bursts of new threads its preflight has had; see hosts::Options.
  std::uint64_t bursts() const { return bursts_; }

  // -- With crash points. The seed of a campaign only chooses the case, so the simulations of all
  // cases have the same options.
  sim::Options options_for(const std::string& errand) const;
  Errand check(const sim::DiskState& disk, std::string printed) const;
  // With what the work had printed at this point of its own log, or of a recovery's.
  Errand check(const sim::DiskState& disk, const crash::CallLog& log, std::size_t point) const;
  Outcome run(Errand errand, inputs::Inputs* inputs = nullptr) const;
  const std::shared_ptr<crash::CallLog>& calls_of_work() const { return log_; }
  // Null if there is no such case, or if its check fails.
  std::shared_ptr<crash::CallLog> calls_of_recovery(const scenarios::CrashPoint& point);
  scenarios::CrashSeed draw(std::uint64_t seed, bool fails_calls);
  // See crash::find_saved_case(). REQUIRES: the preflight has passed.
  void find_saved_case(scenarios::CrashSpec& saved);

 private:
  Error refuse(Errand errand, const std::string& what, const Outcome& outcome,
               const std::string& advice);
  Status run_setup();
  Status record_work();
  void find_cautions();
  Status try_check(std::size_t point, const char* advice);
  // `acks` are the same at all points; without them, they are the bytes that it has printed.
  Outcome record(Errand errand, crash::CallLog& log, std::optional<std::uint64_t> acks,
                 inputs::Inputs* inputs) const;

  const scenarios::Scenario scenario_;
  const scenarios::ServerSpec& spec_;
  hosts::Options hosts_;
  std::vector<std::string> build_folders_;  // see prepare_for_runners()
  inputs::Inputs inputs_;
  std::vector<std::string> cautions_;
  std::vector<scenarios::Gap> gaps_;
  std::optional<Errand> failed_;
  Outcome setup_;
  Outcome work_;
  std::uint64_t bursts_ = 0;
  std::shared_ptr<crash::CallLog> log_;
  std::map<std::pair<std::int64_t, std::int64_t>, std::weak_ptr<crash::CallLog>> recoveries_;
  std::map<bool, crash::Plan> plans_;  // by fails_calls
};

}  // namespace plumbline::commands
