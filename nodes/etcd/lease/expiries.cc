#include "nodes/etcd/lease/expiries.h"

#include <utility>

#include "nodes/base/hex.h"
#include "nodes/etcd/lease/lease_requests.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kExpiryPutOff{"lease.expiry_put_off", trace::Probe::Need::kOptional};

// To weigh such a lease again and again takes at most a twentieth of the time.
constexpr int kRestPerWeighing = 20;
constexpr Duration kWarnOfExpiryEvery = seconds(60);

}  // namespace

replica::Reply Expiries::admit(Yield& yield, const std::vector<LeaseId>& leases) {
  return group_.requests().weigh(yield, revoke_command(leases));
}

void Expiries::keep_fitting(Yield& yield, std::vector<LeaseId>& leases) {
  std::erase_if(put_off_, [this](const auto& one) { return one.second <= world_.clock.now(); });
  std::erase_if(leases, [this](LeaseId lease) { return put_off_.contains(lease); });
  if (leases.empty() || admit(yield, leases).how == replica::Ended::kDone) return;
  // Each lease that fits counts for the next ones.
  for (const LeaseId lease : std::exchange(leases, {})) {
    const Instant begun = world_.clock.now();
    const replica::Reply reply = admit(yield, {lease});
    if (reply.how == replica::Ended::kDone) leases.push_back(lease);
    if (reply.how != replica::Ended::kNoSpace) continue;
    world_.trace.reached(kExpiryPutOff);
    const Instant now = world_.clock.now();
    put_off_[lease] = now + (now - begun) * kRestPerWeighing;
    if (now < warns_again_at_) continue;
    warns_again_at_ = now + kWarnOfExpiryEvery;
    group_.notice("puts off the end of lease " + hex16(static_cast<std::uint64_t>(lease.value)) +
                  ": " + reply.detail);
  }
}

}  // namespace plumbline::etcd
