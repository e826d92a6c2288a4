#include "scenarios/processes/hosts/abilities.h"

#include <unistd.h>

#include "scenarios/processes/hosts/delay_line.h"
#include "scenarios/processes/launch/namespaces.h"
#include "scenarios/processes/launch/network_scripts.h"
#include "scenarios/processes/process_cluster.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::harness {
namespace {

Status try_in_new_network(const std::string& script) {
  const auto trial = Namespaces::open(Namespaces::Network::kOwn);
  if (!trial) return trial.error();
  return run_script(bridge_script() + "\n" + script, (*trial)->descriptor());
}

}  // namespace

Status check_hosts() {
  if (::geteuid() != 0) return Error{Errc::kInvalid, "hosts need root"};
  const Status tried = try_in_new_network(filter_script({{NodeId(1), {.loss_ppm = 1}}}, true) +
                                          "\nmkfs.ext4 -V >/dev/null 2>&1 || mkfs.ext4 -V\n"
                                          "device=$(losetup --find)\n: <>$device");
  if (tried) return {};
  return Error{Errc::kInvalid,
               "hosts need namespaces, loop devices, iproute2, nftables and e2fsprogs (" +
                   tried.error().detail + ")"};
}

bool needs_hosts(FaultKind kind) { return shape_of(kind).has(scenarios::FaultShape::kOnHosts); }

bool is_delay(FaultKind kind) {
  return shape_of(kind).evidence == scenarios::Evidence::kDelayedPacket;
}

bool may_make_on_hosts(const scenarios::System& system, FaultKind kind) {
  if (is_delay(kind)) return DelayLine::is_possible();
  return needs_hosts(kind) || may_make(system, kind);
}

}  // namespace plumbline::harness
