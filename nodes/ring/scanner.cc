#include "nodes/ring/scanner.h"

#include <algorithm>

#include "nodes/base/why.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {
namespace {

const trace::Probe kGapInScan{"ring.scan_meets_gap", trace::Probe::Need::kOptional};

constexpr Duration kScanPause = milliseconds(50);
constexpr Duration kSourcePatience = seconds(2);

}  // namespace

Result<Scanned> Scanner::scan(Yield& yield, const Bytes& after, Instant deadline) {
  auto turn = turns_.take(yield, yield.cancellation());
  Scanned page;
  Bytes from = after.empty() ? row_of({INT64_MIN, INT64_MIN}, "")
                             : row_of(options_.hash(after), after) + '\0';
  for (std::size_t bytes = 0; from != kCopiesEnd;) {
    if (bytes > options_.page_bytes / 4) return page;
    if (yield.cancellation().is_cancelled()) return abandoned();
    std::optional<Span> span = plan_span(from);
    if (!span || !fetch(yield, from, *span) || !resolve_gaps(yield, *span)) {
      turn = nullptr;
      if (world_.clock.now() + kScanPause >= deadline)
        return Error{Errc::kRefused,
                     because(why::kNodesMissing,
                             "too few nodes of some keys answer; see `plumbctl status`")};
      world_.tasks.sleep_until(yield, world_.clock.now() + kScanPause);
      continue;
    }
    for (auto& [row, joined] : span->rows) {
      const std::optional<Bytes>& value = joined.entry.copy.value;
      bytes += row.size() + (value ? value->size() : 0);
      page.next = joined.entry.key;
      if (value) page.pairs.push_back(std::move(joined.entry));
    }
    from = span->until;
  }
  page.next.reset();
  return page;
}

// A node that is being refilled answers pulls, but may lack writes that it has acknowledged. A node
// that is whole stays so under the same view.
bool Scanner::can_answer(NodeId node) const {
  return node == world_.self ? local_.is_trusted() && local_.state().whole
                             : repair_.is_serving(node);
}

// The span goes on for as long as its sources own the next range too.
std::optional<Scanner::Span> Scanner::plan_span(const Bytes& from) const {
  if (local_.stamp() == 0) return std::nullopt;
  const std::vector<hash_ring::Range>& ranges = local_.layout().ranges();
  std::size_t range = local_.layout().index_of(position_in(from));
  quorum::Owners owners = ranges[range].plan.readers;
  std::erase_if(owners.nodes, [this](NodeId node) { return !can_answer(node); });
  if (owners.nodes.size() < owners.quorums.read) return std::nullopt;
  std::ranges::stable_sort(owners.nodes, {}, [this](NodeId node) {
    return std::pair(node == silent_, node != world_.self);
  });
  Span span;
  span.sources.insert(owners.nodes.begin(), owners.nodes.begin() + owners.quorums.read);
  const auto is_source = [&span](NodeId node) { return span.sources.contains(node); };
  while (range < ranges.size() &&
         ranges[range].plan.readers.count(is_source) == span.sources.size())
    ++range;
  span.until = range < ranges.size() ? row_of(ranges[range].begin, "") : kCopiesEnd;
  return span;
}

// ask() fails under another view, so all answers belong to the view of the plan.
bool Scanner::fetch(Yield& yield, const Bytes& from, Span& span) {
  for (const NodeId source : span.sources) {
    const Message pull{.kind = Message::Kind::kPull, .from = from, .until = span.until};
    std::optional<Message> page = remote_.ask(yield, source, pull, kSourcePatience);
    if (!page) silent_ = source;
    if (!page || page->refused || page->until <= from) return false;
    span.until = std::min(span.until, page->until);
    for (Entry& entry : page->entries) {
      Joined& joined = span.rows[row_of(options_.hash(entry.key), entry.key)];
      if (joined.holders++ > 0)
        entry.copy = join(entry.key, joined.entry.copy, entry.copy, *options_.merger);
      joined.entry = std::move(entry);
    }
  }
  // Only the shortest page has a quorum.
  span.rows.erase(span.rows.lower_bound(span.until), span.rows.end());
  return true;
}

// A source without a row has missed a write, or has removed the tombstone of a later delete. A page
// does not show which, but a read of the key does.
bool Scanner::resolve_gaps(Yield& yield, Span& span) {
  for (auto& [row, joined] : span.rows) {
    if (joined.holders == span.sources.size() || !joined.entry.copy.value) continue;
    world_.trace.reached(kGapInScan);
    Answer answer = processor_.get(yield, joined.entry.key);
    if (answer.outcome != quorum::Outcome::kDone) return false;
    joined.entry.copy = std::move(answer.copy);
  }
  return true;
}

}  // namespace plumbline::ring
