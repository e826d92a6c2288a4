#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::repairs {

std::unique_ptr<Node> make_steady_writer(scenarios::ClientContext context);
std::unique_ptr<Node> make_visitor(scenarios::ClientContext context);

}  // namespace plumbline::repairs
