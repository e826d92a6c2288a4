#pragma once

#include <set>

#include "nodes/service/front/metrics_text.h"
#include "real/meters/meters.h"

namespace plumbline::process {

// Reports disk and peers under the names that only an MVCC store has.
void report_as_etcd(const real::Meters& meters, service::MetricsText& text);

// Only for `members`: the flags may name other nodes, which need not run.
void report_pings_as_etcd(const real::Meters& meters, const std::set<NodeId>& members,
                          service::MetricsText& text);

}  // namespace plumbline::process
