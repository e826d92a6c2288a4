#include "sim/linux/hosts/trial_boot.h"

#include <string>
#include <string_view>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/protocol/host_protocol.h"

namespace plumbline::hosts {
namespace {

constexpr NodeId kServer{1};
constexpr Duration kEndsWithin = seconds(60);

// An error has the form "what failed; what to do".
Status boot_host() {
  sim::Simulation simulation({});
  const auto stop = [&](NodeId, const std::string&, const std::string& text) {
    simulation.abort_run(text);
  };
  const auto hosts = Hosts::open(simulation, {.servers = 1, .on_stop = stop});
  if (!hosts) return hosts.error();
  simulation.add_node(kServer, "n1", [&](World& world) { return (*hosts)->boot(world); });
  simulation.start(kServer);
  const std::string file = supervisor::folder_of_host(kServer.value) + "/data/file";
  std::string log;
  const auto process =
      static_cast<Host*>(simulation.node(kServer))
          ->launch({.command = {"sh", "-c", R"(echo >"$0" && sync && rm "$0")", file},
                    .on_log = [&](std::string_view bytes) { log += bytes; }});
  simulation.run_until([&] { return process->status().has_value(); }, TrueTime{} + kEndsWithin);
  if (!simulation.aborted().empty()) return Error{Errc::kUnsupported, simulation.aborted()};
  if (process->status() == 0) return {};
  return Error{Errc::kUnsupported, "a shell on a host cannot write and sync a file (" +
                                       log.substr(0, log.find('\n')) +
                                       "); report this as a bug of Plumbline"};
}

supervisor::MachineNeed try_hosts() {
  const Status booted = boot_host();
  supervisor::MachineNeed need{"a host that boots", "", booted.ok(), true, "sim --server"};
  if (booted) return need;
  // The boot ends at its first obstacle, so the others are known only from the settings.
  const std::string& failure = booted.error().detail;
  const std::string remedy = supervisor::remedy_for_settings();
  need.remedy = remedy.empty() ? failure : failure.substr(0, failure.find("; ")) + "; " + remedy;
  return need;
}

}  // namespace

const supervisor::MachineNeed& probe_hosts() {
  static const supervisor::MachineNeed need = try_hosts();
  return need;
}

}  // namespace plumbline::hosts
