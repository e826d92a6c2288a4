#include "sim/disk/interruption.h"

#include <array>

#include "sim/disk/disk.h"
#include "sim/machine.h"

namespace plumbline::sim {

std::shared_ptr<Interruption> draw_interruption(Disk& disk) {
  constexpr std::array<std::optional<CrashKind>, 3> kCrashes = {CrashKind::kPower,
                                                                CrashKind::kProcess, std::nullopt};
  // Programs make between ten and some hundred calls.
  constexpr std::array<std::uint64_t, 3> kCalls = {32, 96, 256};
  auto& port = dynamic_cast<SimDisk&>(disk);
  const auto below = [&port](const char* purpose, std::uint64_t bound) {
    const Key key = Key(purpose).with(port.machine_.id).with(port.machine_.incarnation);
    return port.engine_.random.below(key, bound);
  };
  const std::uint64_t calls = kCalls.at(below("disk.interrupt_within", kCalls.size()));
  port.interruption_ = std::make_shared<Interruption>(
      kCrashes.at(below("disk.interrupt_how", kCrashes.size())), below("disk.interrupt_at", calls));
  return port.interruption_;
}

void SimDisk::count_for_interruption(Call call, const Key& key) {
  Interruption* const planned = interruption_.get();
  if (planned == nullptr || !planned->is_armed || planned->has_struck) return;
  if ((planned->crash && call == Call::kRead) || planned->calls_before-- > 0) return;
  planned->has_struck = true;
  if (planned->crash) {
    machine_.crash_in_disk_call = planned->crash;
    machine_.disk_calls_before_crash = 0;
  } else {
    failing_call_ = key.hash();
  }
}

}  // namespace plumbline::sim
