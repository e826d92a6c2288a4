#include "scenarios/processes/launch/network_scripts.h"

#include <sstream>

namespace plumbline::harness {
namespace {

constexpr NodeId kBridge{254};
constexpr std::uint64_t kEveryPacketPpm = 1'000'000;

}  // namespace

std::string host_address(NodeId node) { return "192.0.2." + std::to_string(node.value); }

// A bridge without an address of its own would change it with each new port.
std::string bridge_script() {
  return "ip link add name eth0 address 02:00:00:00:00:01 type bridge\n" +
         interface_script(kBridge);
}

std::string cable_script(NodeId node, pid_t holder) {
  return "ip link add name " + scenarios::name_of(node) +
         " master eth0 up type veth peer name eth0 netns " + std::to_string(holder);
}

std::string interface_script(NodeId node) {
  return "ip address add " + host_address(node) +
         "/24 dev eth0\nip link set dev eth0 up\nip link set dev lo up";
}

std::string filter_script(const LinkFaults& by_sender, bool resets) {
  std::ostringstream script;
  script << "nft -f - <<END\ntable ip faults\ndelete table ip faults\n"
         << "table ip faults {\nchain input {\ntype filter hook input priority 0\n";
  for (const auto& [sender, fault] : by_sender) {
    const std::uint64_t lost = fault.blocked || fault.clogged ? kEveryPacketPpm : fault.loss_ppm;
    if (lost == 0) continue;
    script << "ip saddr " << host_address(sender) << " numgen random mod " << kEveryPacketPpm
           << " <= " << lost - 1 << " counter drop\n";
  }
  if (resets) {
    script << "iifname != lo ip saddr != " << host_address(kBridge)
           << " tcp flags & (syn | rst) == 0 counter reject with tcp reset\n";
  }
  return script.str() + "}\n}\nEND";
}

bool has_met_packets(const std::string& rule) {
  return rule.find(" packets ") != std::string::npos &&
         rule.find(" packets 0 ") == std::string::npos;
}

std::optional<NodeId> dropped_sender(const std::string& rule) {
  for (NodeId node(1); node < kBridge; ++node.value) {
    if (rule.find("saddr " + host_address(node) + " ") != std::string::npos) return node;
  }
  return std::nullopt;
}

std::string delay_script(const LinkFaults& by_receiver) {
  std::ostringstream script;
  script << "ip route flush dev " << kDelayDevice << "\n";
  for (const auto& [receiver, fault] : by_receiver) {
    if (fault.delay_extra_max.ns == 0) continue;
    script << "ip route add " << host_address(receiver) << " dev " << kDelayDevice << "\n";
  }
  return script.str();
}

}  // namespace plumbline::harness
