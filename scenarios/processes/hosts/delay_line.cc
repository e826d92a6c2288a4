#include "scenarios/processes/hosts/delay_line.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>

#include "nodes/base/hash.h"
#include "scenarios/processes/launch/network_scripts.h"

namespace plumbline::harness {
namespace {

constexpr std::size_t kPacketBytesMax = 2048;
constexpr std::size_t kHeldPacketsMax = 100'000;  // further ones are lost, as at a router
constexpr std::size_t kLastByteOfReceiver = 19;   // in the header of IPv4

int open_tun() { return ::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC); }

}  // namespace

bool DelayLine::is_possible() { return Descriptor(open_tun()).get() >= 0; }

Status DelayLine::connect(NodeId node, const Namespaces& host) {
  const int file = open_tun();
  if (file < 0) return system_failure("cannot open /dev/net/tun");
  ifreq request{};
  request.ifr_flags = IFF_TUN | IFF_NO_PI;
  const std::string name = kDelayDevice;
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(file, TUNSETIFF, &request) != 0) {
    const Descriptor closed(file);
    return system_failure("cannot create a TUN device");
  }
  devices_[node] = std::make_shared<Device>(loop_.context(), file);
  const Status moved =
      run_script("ip link set dev " + name + " netns " + std::to_string(host.holder()));
  if (!moved) return moved;
  await_packet(node);
  // A packet may arrive on another device than the one on which its answer leaves.
  return host.run_on_host(
      "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done\n"
      "ip link set dev " +
      name + " txqueuelen 10000 up");
}

std::map<std::pair<NodeId, NodeId>, Duration> DelayLine::take_delayed() {
  std::map<std::pair<NodeId, NodeId>, Duration> ages;
  for (const auto& [link, at] : std::exchange(delayed_, {})) ages[link] = timetable_.now() - at;
  return ages;
}

void DelayLine::await_packet(NodeId from) {
  const std::shared_ptr<Device>& device = devices_.at(from);
  device->async_wait(Device::wait_read, [this, from, alive = std::weak_ptr(device)](auto failed) {
    if (failed || alive.expired()) return;
    carry_packet(from);
    await_packet(from);
  });
}

void DelayLine::carry_packet(NodeId from) {
  std::string packet(kPacketBytesMax, '\0');
  const ssize_t size = ::read(devices_.at(from)->native_handle(), packet.data(), packet.size());
  if (std::cmp_less_equal(size, kLastByteOfReceiver) || packet[0] >> 4 != 4) return;
  packet.resize(static_cast<std::size_t>(size));
  const NodeId to(static_cast<unsigned char>(packet[kLastByteOfReceiver]));
  if (!devices_.contains(to) || held_ == kHeldPacketsMax) return;
  ++held_;
  delayed_[{from, to}] = timetable_.now();
  const auto draw = static_cast<std::int64_t>(combine(seed_, ++packets_) >> 1);
  const Duration delay{draw % (delays_[{from, to}].ns + 1)};
  timetable_.at(timetable_.now() + delay, [this, to, packet = std::move(packet)] {
    --held_;
    [[maybe_unused]] const ssize_t written =
        ::write(devices_.at(to)->native_handle(), packet.data(), packet.size());
  });
}

}  // namespace plumbline::harness
