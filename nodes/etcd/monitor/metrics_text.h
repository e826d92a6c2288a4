#pragma once

#include "nodes/service/front/metrics_text.h"

namespace plumbline::etcd {

using Histogram = service::Histogram;
using MetricsText = service::MetricsText;

}  // namespace plumbline::etcd
