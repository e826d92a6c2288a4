#pragma once

#include <memory>

#include "sim/supervisor/traced/host.h"

namespace plumbline::programs::supervisor {

std::unique_ptr<Model> make_socket_model(Host& host);

}  // namespace plumbline::programs::supervisor
