#include "real/harness/hosts/abilities.h"

#include <unistd.h>

#include "real/harness/hosts/namespaces.h"
#include "real/harness/hosts/network_scripts.h"
#include "real/harness/process_cluster.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::harness {
namespace {

Status try_in_new_network(const std::string& script) {
  const auto trial = Namespaces::open(Namespaces::Network::kOwn);
  if (!trial) return trial.error();
  return run_script(bridge_script() + "\n" + script, (*trial)->descriptor());
}

bool has_netem() {
  static const bool has =
      try_in_new_network(delay_script({{NodeId(1), {.delay_extra_max = seconds(1)}}})).ok();
  return has;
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

bool needs_hosts(FaultKind kind) {
  using scenarios::FaultFamily;
  return kind == FaultKind::kLoss || kind == FaultKind::kPowerLoss ||
         kind == FaultKind::kPowerLossAll || kind == FaultKind::kZoneOutage ||
         kind == FaultKind::kDiskFull || kind == FaultKind::kBitRot ||
         family_of(kind) == FaultFamily::kClock || family_of(kind) == FaultFamily::kOperator;
}

bool may_make_on_hosts(const scenarios::System& system, FaultKind kind) {
  if (kind == FaultKind::kDelay || kind == FaultKind::kSlowLink || kind == FaultKind::kOneWayDelay)
    return has_netem();
  return needs_hosts(kind) || may_make(system, kind);
}

}  // namespace plumbline::harness
