#include "nodes/etcd/maintenance/sweep_step.h"

#include <algorithm>

#include "network/etcd/forward.pb.h"
#include "nodes/etcd/requests.h"

namespace plumbline::etcd {

Bytes sweep_command(const SweepStep& step) {
  forward::Sweep sweep;
  sweep.set_revision(step.from.revision.value);
  sweep.set_sub(step.from.sub);
  if (step.changes_max != SweepStep::kChangesMax) sweep.set_changes_max(step.changes_max);
  return encode({Method::kSweep, sweep.SerializeAsString()});
}

SweepStep decode_sweep_step(BytesView message) {
  forward::Sweep sweep;
  sweep.ParseFromArray(message.data(), static_cast<int>(message.size()));
  SweepStep step{.from = {Revision(sweep.revision()), sweep.sub()}};
  if (sweep.changes_max() != 0) step.changes_max = std::min(step.changes_max, sweep.changes_max());
  return step;
}

}  // namespace plumbline::etcd
