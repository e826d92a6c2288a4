#include "reports/campaign/share.h"

#include <algorithm>
#include <cmath>

namespace plumbline::reports {
namespace {

// `z` is the quantile of the normal distribution, negative for the lower end.
double wilson_bound(const Share& share, double z) {
  const auto n = static_cast<double>(share.whole);
  const double p = share.value();
  const double spread = z * std::sqrt(p * (1 - p) / n + z * z / (4 * n * n));
  return std::clamp((p + z * z / (2 * n) + spread) / (1 + z * z / n), 0.0, 1.0);
}

}  // namespace

double Share::value() const {
  return whole == 0 ? 0 : static_cast<double>(std::min(part, whole)) / static_cast<double>(whole);
}

double Share::low() const { return whole == 0 || part == 0 ? 0 : wilson_bound(*this, -1.96); }

double Share::high() const { return part >= whole ? 1 : wilson_bound(*this, 1.96); }

bool Share::exceeds(double limit) const {
  if (value() <= limit) return false;
  // The probability of fewer such outcomes, if the true share were the limit.
  double fewer = 0;
  double log_term = static_cast<double>(whole) * std::log1p(-limit);
  for (std::uint64_t k = 0; k < std::min(part, whole); ++k) {
    fewer += std::exp(log_term);
    log_term +=
        std::log(static_cast<double>(whole - k) / static_cast<double>(k + 1) * limit / (1 - limit));
  }
  return fewer > 0.99;
}

}  // namespace plumbline::reports
