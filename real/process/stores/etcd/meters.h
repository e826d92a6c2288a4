#pragma once

#include <set>

#include "nodes/etcd/monitor/metrics_text.h"
#include "real/meters/meters.h"

namespace plumbline::process {

// Reports disk and peers under the names that only an MVCC store has.
void report_as_etcd(const real::Meters& meters, etcd::MetricsText& text);

// For a program that makes an etcd::Node itself: meters that report under all names.
class Meters : public real::Meters {
 public:
  using real::Meters::Meters;

  void report(etcd::MetricsText& text) const {
    real::Meters::report(text);
    report_as_etcd(*this, text);
  }
};

// Only for `members`: the flags may name other nodes, which need not run.
void report_pings_as_etcd(const real::Meters& meters, const std::set<NodeId>& members,
                          etcd::MetricsText& text);

}  // namespace plumbline::process
