#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/base/time.h"
#include "nodes/trace/trace.h"
#include "sim/settings.h"
#include "sim/trace/trace_format.h"

namespace plumbline::sim {

struct TraceDetails;

// Takes everything that happens in a run: hashes it, keeps what it was told to keep, counts probes.
// What is kept and counted never changes the hash.
class TraceRecorder {
 public:
  TraceRecorder(std::uint64_t seed, TraceMemory memory);

  void record(const trace::Kind& kind, const TraceRecord& record);
  // The last record is the arrival of what `sender` sent when total() was `sent_after`. Only a
  // complete trace keeps this.
  void note_arrival(NodeId sender, std::uint64_t sent_after) {
    if (memory_.keep != TraceMemory::Keep::kAll) return;
    arrivals_.push_back({total_ - 1, sender.value, sent_after});
  }
  // Null unless the trace is complete (Keep::kAll). Copies of the recorder share the details.
  TraceDetails* details() const { return details_.get(); }
  void reached(const trace::Probe& probe);
  void set_on_reached(std::function<void(const trace::Probe&)> call) {
    on_reached_ = std::move(call);
  }
  // The listener sees each record, whatever is kept. It must not add one.
  using OnRecord = std::function<void(const trace::Kind&, const TraceRecord&)>;
  void set_on_record(OnRecord call) { on_record_ = std::move(call); }
  // The word that a record may mention by the number returned; remembered for readers, not hashed.
  std::uint64_t name(std::string_view word);
  // REQUIRES: name() has returned this.
  const std::string& word_of(std::uint64_t name) const { return names_.at(name); }
  void add_node(NodeId id, std::string_view name);

  // Of all records so far. Equal hashes and totals mean equal runs.
  std::uint64_t hash() const { return hash_; }
  std::uint64_t total() const { return total_; }
  // The records that were kept, oldest first.
  std::vector<TraceRecord> kept() const;
  std::uint64_t first_kept() const { return total_ - kept_count(); }
  // Counts by trace::Probe::index().
  const std::vector<std::uint64_t>& probe_counts() const { return probes_; }

  const trace::Kind* kind(std::uint64_t id) const;

  // The header line of TRACE_FORMAT.md, without its '\n'.
  std::string header() const;
  // The content of trace.bin.
  std::string bytes() const;
  Status write(const std::string& path) const;

 private:
  std::uint64_t kept_count() const;
  void keep(const TraceRecord& record);
  void note(const trace::Kind& kind);

  std::uint64_t seed_;
  TraceMemory memory_;
  std::uint64_t hash_;
  std::uint64_t total_ = 0;
  std::vector<TraceRecord> records_;  // a ring when only the last are kept
  std::vector<std::array<std::uint64_t, 3>> arrivals_;
  std::vector<std::uint64_t> probes_;
  std::array<const trace::Kind*, 256> seen_{};   // spares a look into kinds_
  std::array<std::uint64_t, 256> seen_names_{};  // spares a look into names_
  std::map<std::uint64_t, const trace::Kind*> kinds_;
  std::map<std::uint64_t, std::string> names_;
  std::map<std::uint32_t, std::string> nodes_;
  std::shared_ptr<TraceDetails> details_;
  std::function<void(const trace::Probe&)> on_reached_;
  OnRecord on_record_;
};

}  // namespace plumbline::sim
