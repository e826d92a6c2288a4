#include "sim/trace/trace_recorder.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <fstream>

#include "nodes/base/hex.h"
#include "sim/trace/text_mask.h"
#include "sim/trace/trace_details.h"
#include "sim/trace/trace_json.h"

namespace plumbline::sim {
namespace {

constexpr std::uint64_t kReservedMax = 1 << 20;  // records

}  // namespace

TraceRecorder::TraceRecorder(std::uint64_t seed, TraceMemory memory)
    : seed_(seed), memory_(memory), hash_(seed), probes_(trace::Probe::all().size()) {
  if (memory.keep == TraceMemory::Keep::kAll) details_ = std::make_shared<TraceDetails>();
}

void TraceRecorder::record(const trace::Kind& kind, const TraceRecord& record) {
  if (details_ && details_->collect_output) details_->collect_output(std::nullopt);
  hash_ = XXH3_64bits_withSeed(&record, sizeof record, hash_);
  ++total_;
  if (seen_[kind.id % seen_.size()] != &kind) note(kind);
  if (memory_.keep != TraceMemory::Keep::kNothing) keep(record);
  if (on_record_) on_record_(kind, record);
}

void TraceRecorder::keep(const TraceRecord& record) {
  // A long run is spared the copies of a growing vector, and a short one a huge page to clear.
  constexpr std::size_t kRecordsOfShortRun = 512;
  if (records_.size() == kRecordsOfShortRun && memory_.keep == TraceMemory::Keep::kLast)
    records_.reserve(std::min(memory_.count, kReservedMax));
  if (memory_.keep == TraceMemory::Keep::kAll || records_.size() < memory_.count) {
    records_.push_back(record);
  } else if (memory_.count > 0) {
    records_[(total_ - 1) % memory_.count] = record;
  }
}

void TraceRecorder::note(const trace::Kind& kind) {
  seen_[kind.id % seen_.size()] = &kind;
  const auto [found, fresh] = kinds_.emplace(kind.id, &kind);
  PLUMB_ASSERT(fresh || std::string_view(found->second->name) == kind.name,
               std::string("two kinds of trace record share an id: ") + kind.name);
}

void TraceRecorder::reached(const trace::Probe& probe) {
  const std::size_t index = probe.index();
  if (index >= probes_.size()) probes_.resize(index + 1);
  ++probes_[index];
  if (on_reached_) on_reached_(probe);
  if (details_) details_->reached.emplace(details_->events.size() - 1, index);
}

std::uint64_t TraceRecorder::name(std::string_view word) {
  // The first folder of a path on a disk is ours, and a sentence is masked already.
  std::string path;
  const std::size_t top = text_mask == nullptr ? std::string_view::npos : word.find_first_of("/ ");
  if (top != std::string_view::npos && word[top] == '/')
    word = path.append(word.substr(0, top)).append(text_mask(word.substr(top)));
  const std::uint64_t id = hash_name(word);
  std::uint64_t& seen = seen_names_[id % seen_names_.size()];
  if (seen != id) names_.try_emplace(id, word);
  seen = id;
  return id;
}

void TraceRecorder::add_node(NodeId id, std::string_view name) { nodes_.emplace(id.value, name); }

std::uint64_t TraceRecorder::kept_count() const { return records_.size(); }

std::vector<TraceRecord> TraceRecorder::kept() const {
  std::vector<TraceRecord> result = records_;
  if (memory_.keep == TraceMemory::Keep::kLast && total_ > records_.size() && !records_.empty()) {
    const auto oldest = static_cast<std::ptrdiff_t>(total_ % records_.size());
    std::rotate(result.begin(), result.begin() + oldest, result.end());
  }
  return result;
}

const trace::Kind* TraceRecorder::kind(std::uint64_t id) const {
  const auto found = kinds_.find(id);
  return found == kinds_.end() ? nullptr : found->second;
}

std::string TraceRecorder::header() const {
  const auto& probes = trace::Probe::all();
  std::string line =
      "{\"format\":\"plumbline-trace\",\"version\":" + std::to_string(kTraceVersion) +
      ",\"seed\":\"" + std::to_string(seed_) +
      "\",\"record_bytes\":64,\"records\":" + std::to_string(records_.size()) +
      ",\"first\":" + std::to_string(first_kept()) + ",\"total\":" + std::to_string(total_) +
      ",\"hash\":\"" + hex16(hash_) + "\",\"nodes\":";
  line += json_list(nodes_, [](const auto& node) {
    return "{\"id\":" + std::to_string(node.first) + ",\"name\":" + as_json(node.second) + "}";
  });
  line += ",\"kinds\":" + json_list(kinds_, [](const auto& kind) {
            return "{\"id\":\"" + hex16(kind.first) + "\",\"name\":" + as_json(kind.second->name) +
                   ",\"text\":" + as_json(kind.second->text) + "}";
          });
  std::map<std::uint64_t, std::string> names = names_;
  if (details_) names.insert(details_->names.begin(), details_->names.end());
  line += ",\"names\":" + json_list(names, [](const auto& name) {
            return "{\"id\":\"" + hex16(name.first) + "\",\"name\":" + as_json(name.second) + "}";
          });
  line +=
      ",\"probes\":" + json_list(probes, [this](const trace::Probe* probe) {
        const std::size_t index = probe->index();
        const std::uint64_t count = index < probes_.size() ? probes_[index] : 0;
        return "{\"name\":" + as_json(probe->name()) + ",\"count\":" + std::to_string(count) + "}";
      });
  if (details_) line += details_->json_members();
  if (arrivals_.empty()) return line + "}";
  return line + ",\"arrivals\":" +
         json_list(arrivals_,
                   [](const auto& arrival) {
                     return json_list(arrival,
                                      [](std::uint64_t number) { return std::to_string(number); });
                   }) +
         "}";
}

std::string TraceRecorder::bytes() const {
  const std::vector<TraceRecord> records = kept();
  std::string content = header() + '\n';
  content.append(reinterpret_cast<const char*>(records.data()),
                 records.size() * sizeof(TraceRecord));
  return content;
}

Status TraceRecorder::write(const std::string& path) const {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << bytes();
  file.flush();
  if (!file) return Error{Errc::kIo, "cannot write " + path};
  return {};
}

}  // namespace plumbline::sim
