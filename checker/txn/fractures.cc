#include "checker/txn/fractures.h"

#include <span>
#include <utility>

namespace plumbline::checker::txn {
namespace {

// Calls visit(seen, read, later, write) for each read by which a transaction saw another one, each
// write of that one to a second key, and each version of that key that the transaction read.
template <typename Visit>
void for_each_pair(const Compiled& history, const Versions& versions, Visit visit) {
  const std::vector<Versions::Read>& reads = versions.reads;
  std::vector<std::uint32_t> last(history.keys.size(), kNone);  // The latest read of each key.
  std::vector<std::uint32_t> earlier;                           // By read: the one before it.
  for (std::uint32_t begin = 0; begin < reads.size();) {
    std::uint32_t end = begin;
    earlier.clear();
    for (; end < reads.size() && reads[end].transaction == reads[begin].transaction; ++end) {
      const std::uint32_t key = versions.key_of(history, reads[end].version);
      earlier.push_back(std::exchange(last[key], end));
    }
    for (std::uint32_t i = begin; i < end && end - begin > 1; ++i) {
      if (versions.is_initial(reads[i].version)) continue;
      const Element& seen = history.elements[versions.element_of(reads[i].version)];
      for (const Step& step : history.steps_of(seen.transaction)) {
        if (step.reads() || step.key == seen.key) continue;
        if (!history.elements[step.element].last) continue;
        for (std::uint32_t j = last[step.key]; j != kNone; j = earlier[j - begin]) {
          visit(reads[i], reads[j], i < j, step);
        }
      }
    }
    for (std::uint32_t i = begin; i < end; ++i) {
      last[versions.key_of(history, reads[i].version)] = kNone;
    }
    begin = end;
  }
}

}  // namespace

bool misses(const Compiled& history, const Versions& versions, std::uint32_t seen,
            std::uint32_t made) {
  const std::uint32_t key = versions.key_of(history, made);
  if (versions.before[made] == kNone || made == seen || versions.key_of(history, seen) != key)
    return false;
  if (versions.is_initial(seen)) return true;
  if (!history.keys[key].is_list()) return versions.before[made] == seen;
  const std::uint32_t place = versions.place[versions.element_of(made)];
  return place == kNone || versions.place[versions.element_of(seen)] < place;
}

void find_fractures(const Compiled& history, const Versions& versions, Findings& findings) {
  for_each_pair(
      history, versions,
      [&](const Versions::Read& seen, const Versions::Read& read, bool later, const Step& step) {
        const std::uint32_t made = versions.version_of(step.element);
        if (!read.replaced_known || !misses(history, versions, read.version, made)) return;
        const std::uint32_t writer = history.elements[step.element].transaction;
        const auto missed = static_cast<std::uint32_t>(&step - history.steps.data());
        findings.add({later ? Anomaly::kGMonotonic : Anomaly::kFracturedRead,
                      Detail::kPlain,
                      {{writer, seen.transaction, EdgeKind::kWr, kNone, seen.step},
                       {seen.transaction, writer, EdgeKind::kRw, read.step, missed}},
                      {seen.transaction, writer},
                      step.key});
      });
}

std::vector<Versions::Order> orders_without_fractures(const Compiled& history,
                                                      const Versions& versions, bool monotonic) {
  std::vector<Versions::Order> orders;
  for_each_pair(
      history, versions,
      [&](const Versions::Read& seen, const Versions::Read& read, bool later, const Step& step) {
        const std::uint32_t made = versions.version_of(step.element);
        if (history.keys[step.key].is_list() || versions.is_initial(read.version)) return;
        if ((monotonic && !later) || made == read.version) return;
        const Element& element = history.elements[versions.element_of(seen.version)];
        const Hop saw{element.transaction, seen.transaction, EdgeKind::kWr, kNone, seen.step};
        orders.push_back({made, read.version, {saw}});
      });
  return orders;
}

}  // namespace plumbline::checker::txn
