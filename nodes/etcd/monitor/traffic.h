#pragma once

#include "nodes/etcd/monitor/metrics_text.h"
#include "nodes/service/front/traffic.h"

namespace plumbline::etcd {

using Traffic = service::Traffic;

// Reports the bytes and gRPC calls of clients under etcd's names.
void report_traffic(const Traffic& traffic, MetricsText& text);

}  // namespace plumbline::etcd
