// One pull from one source. The digests form a flat list, with one for each range, and no tree.
//
// 1. Compare the digests of the ranges that both nodes own.
// 2. For each range that differs, send the hashes of the own rows, a page at a time.
// 3. The source answers with its other rows, and this node joins them with its own.

#include "nodes/ring/puller.h"

#include <numeric>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/ring/codec.h"

namespace plumbline::ring {
namespace {

const trace::Probe kPageOfRefill{"ring.page_of_refill", trace::Probe::Need::kOptional};
const trace::Probe kPageOfChange{"ring.page_of_change", trace::Probe::Need::kOptional};
const trace::Probe kCopyFetched{"ring.copy_repaired", trace::Probe::Need::kOptional};

// Writes on their way make digests differ for a moment. Another look is cheaper than a scan.
constexpr int kComparisons = 4;
constexpr Duration kBetweenComparisons = milliseconds(10);

}  // namespace

bool Puller::pull(Yield& yield, NodeId source) {
  stamp_ = local_.stamp();
  const auto ranges = find_differences(yield, source);
  if (!ranges) return false;
  std::vector<std::pair<Bytes, Bytes>> spans;  // of neighbouring ranges
  for (const std::size_t range : *ranges) {
    const Bytes from = first_row_of(range);
    if (spans.empty() || spans.back().second != from) spans.emplace_back(from, from);
    spans.back().second = first_row_of(range + 1);
  }
  stored_all_ = true;
  stored_.set();
  bool fetched_all = true;
  for (const auto& [from, until] : spans) {
    fetched_all = fetched_all && pull_rows(yield, source, from, until);
  }
  // The caller takes success as proof that this node has the source's copies. So all pages must be
  // durable, and all must come from one view.
  stored_.wait(yield);
  return fetched_all && stored_all_ && stamp_ == local_.stamp();
}

std::optional<std::vector<std::size_t>> Puller::find_differences(Yield& yield, NodeId source) {
  const std::vector<std::size_t> shared = local_.digests().shared(source, world_.self);
  std::vector<std::size_t> differing(shared.size());
  std::iota(differing.begin(), differing.end(), 0);
  for (int i = 0; i < kComparisons && !differing.empty(); ++i) {
    if (i > 0) world_.tasks.sleep_until(yield, world_.clock.now() + kBetweenComparisons);
    const auto answer = ask(yield, source, {.kind = Message::Kind::kCompare});
    const Digests& own = local_.digests();
    // While the rows are still being counted, a digest covers only some of them.
    if (!answer || answer->digests.size() != shared.size() || !own.is_complete())
      return std::nullopt;
    // One match is enough: at that moment, this node had all that the source had in the range.
    std::erase_if(differing,
                  [&](std::size_t at) { return answer->digests[at] == own.of_range(shared[at]); });
  }
  for (std::size_t& at : differing) at = shared[at];
  return differing;
}

// The next page is fetched while the one before is written.
bool Puller::pull_rows(Yield& yield, NodeId source, Bytes from, const Bytes& until) {
  while (from < until) {
    const Page own = local_.scan(yield, from, until);
    Message request{.kind = Message::Kind::kPull, .from = from, .until = own.until};
    for (const Row& row : own.rows) request.digests.push_back(hash_bytes(*row.value));
    marks::may_stall(yield, "ring.pull_page");
    std::optional<Message> page = ask(yield, source, request);
    if (!page || page->until <= from) return false;
    // The source's page may end before the own one. The next request continues from there.
    from = page->until;
    if (page->entries.empty()) continue;
    world_.trace.reached(kCopyFetched);
    if (!local_.state().whole) world_.trace.reached(kPageOfRefill);
    if (local_.record().step == hash_ring::Step::kCopying) world_.trace.reached(kPageOfChange);
    fetched_ += page->entries.size();
    stored_.wait(yield);
    stored_.clear();
    local_.add_or_update(stamp_, quorum::Origin::kOwner, std::move(page->entries),
                         [this](bool stored) {
                           stored_all_ = stored_all_ && stored;
                           stored_.set();
                         });
  }
  return true;
}

std::optional<Message> Puller::ask(Yield& yield, NodeId source, const Message& request) {
  if (stamp_ != local_.stamp()) return std::nullopt;
  std::optional<Message> answer = remote_.ask(yield, source, request);
  if (answer && answer->refused) answer.reset();
  return answer;
}

Bytes Puller::first_row_of(std::size_t range) const {
  const std::vector<hash_ring::Range>& ranges = local_.layout().ranges();
  return range < ranges.size() ? row_of(ranges[range].begin, "") : kCopiesEnd;
}

}  // namespace plumbline::ring
