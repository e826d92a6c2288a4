#include "scenarios/stores/map/kv_loop.h"

namespace plumbline::scenarios {
namespace {

client::Options client_options(const ClientContext& context, bool session) {
  client::Options options;
  options.servers = context.servers;
  options.attempt_timeout = milliseconds(context.slot.spec.attempt_ms.low);
  options.session = session;
  // Under another name it opens a new session. A restored store must meet the former ones.
  if (context.faults_over && !context.scenario.restore) options.name += "-late";
  return options;
}

}  // namespace

KvLoop::KvLoop(ClientContext context, bool session)
    : ClientLoop(context, Pace::kAfterAnswer),
      client_(context.world, client_options(context, session), context.recorder, context.slot.id,
              milliseconds(context.slot.spec.timeout_ms), context.slot.padding()) {}

}  // namespace plumbline::scenarios
