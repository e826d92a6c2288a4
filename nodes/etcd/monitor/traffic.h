#pragma once

#include "nodes/service/front/metrics_text.h"
#include "nodes/service/front/traffic.h"

namespace plumbline::etcd {

// Reports the bytes and gRPC calls of clients under etcd's names.
void report_traffic(const service::Traffic& traffic, service::MetricsText& text);

}  // namespace plumbline::etcd
