#pragma once

#include <memory>

#include "nodes/replica/port_observer.h"
#include "nodes/service/front/traffic.h"

namespace plumbline::service {

// Counts the requests of one connection with frames.
std::shared_ptr<replica::RequestObserver> make_frame_counter(const Clock& clock, Traffic& traffic);

}  // namespace plumbline::service
