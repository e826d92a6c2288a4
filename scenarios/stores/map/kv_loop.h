#pragma once

#include "scenarios/client/recorded_client.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {

// A client loop with a recorded client of the map.
class KvLoop : public ClientLoop {
 public:
  // `session`: mutations are retried, and take effect at most once.
  KvLoop(ClientContext context, bool session);

 protected:
  RecordedClient client_;
};

}  // namespace plumbline::scenarios
