#include "nodes/ring/quorum/merger.h"

#include <algorithm>
#include <map>

#include "nodes/base/parse_number.h"

namespace plumbline::quorum {
namespace {

using Counts = std::map<BytesView, std::uint64_t>;

void raise_counts(Counts& counts, BytesView value) {
  while (!value.empty()) {
    const BytesView part = value.substr(0, value.find(','));
    value.remove_prefix(std::min(value.size(), part.size() + 1));
    const std::size_t sign = part.find('=');
    if (sign == BytesView::npos) continue;
    const auto count = parse_number<std::uint64_t>(part.substr(sign + 1));
    if (!count) continue;
    std::uint64_t& known = counts[part.substr(0, sign)];
    known = std::max(known, *count);
  }
}

}  // namespace

Bytes LastTsMerger::merge(const PairView& own, const PairView& incoming) const {
  // Whole versions are compared. If arrival decided between equal times, owners would diverge.
  return Bytes(incoming.modified > own.modified ? incoming.value : own.value);
}

Bytes CounterMerger::merge(const PairView& own, const PairView& incoming) const {
  Counts counts;
  raise_counts(counts, own.value);
  raise_counts(counts, incoming.value);
  Bytes text;
  for (const auto& [name, count] : counts) {
    text.append(text.empty() ? "" : ",").append(name).append("=").append(std::to_string(count));
  }
  return text;
}

std::uint64_t CounterMerger::total_of(BytesView value) {
  Counts counts;
  raise_counts(counts, value);
  std::uint64_t total = 0;
  for (const auto& [name, count] : counts) total += count;
  return total;
}

Copy join(BytesView key, const Copy& own, const Copy& incoming, const Merger& merger) {
  if (own == incoming) return own;
  Copy joined{.version = std::max(own.version, incoming.version),
              .removed = std::max(own.removed, incoming.removed)};
  // A value from before the latest delete must not reach the merger, which could bring it back.
  const auto lives = [&](const Copy& copy) { return copy.value && copy.version > joined.removed; };
  if (lives(own) && lives(incoming)) {
    joined.value =
        merger.merge({key, *own.value, own.version}, {key, *incoming.value, incoming.version});
  } else if (lives(own) || lives(incoming)) {
    joined.value = lives(own) ? own.value : incoming.value;
  }
  return joined;
}

std::optional<std::string> check_merger(const Merger& merger, const std::vector<Bytes>& samples) {
  std::vector<Copy> copies;
  for (const Bytes& sample : samples) {
    copies.push_back({{.time = std::ssize(copies) + 1, .node = NodeId(1)}, sample});
  }
  const auto both = [&](const Copy& a, const Copy& b) { return join("key", a, b, merger); };
  for (const Copy& a : copies) {
    for (const Copy& b : copies) {
      const auto lacks = [&](const char* property) {
        return merger.name() + " is not " + property + " for \"" + *a.value + "\" and \"" +
               *b.value + "\"";
      };
      const Copy joined = both(a, b);
      if (joined != both(b, a)) return lacks("commutative");
      if (joined != both(joined, b)) return lacks("idempotent");
    }
  }
  for (const Copy& a : copies) {
    for (const Copy& b : copies) {
      for (const Copy& c : copies) {
        if (both(both(a, b), c) == both(a, both(b, c))) continue;
        return merger.name() + " is not associative for \"" + *a.value + "\", \"" + *b.value +
               "\" and \"" + *c.value + "\"";
      }
    }
  }
  return std::nullopt;
}

}  // namespace plumbline::quorum
