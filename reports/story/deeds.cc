#include "reports/story/deeds.h"

#include <algorithm>
#include <array>
#include <set>

#include "checker/history/text.h"
#include "reports/run/operation_text.h"
#include "reports/run/trace_lines.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kQuoteCharactersMax = 110;
constexpr std::array<std::string_view, 9> kDiskTraffic = {
    "disk.read",   "disk.write", "disk.resize",         "disk.create",        "disk.remove",
    "disk.rename", "disk.link",  "disk.make_directory", "disk.sync_directory"};

Deed::Type type_of_record(std::string_view kind) {
  if (is_arrival(kind)) return Deed::Type::kArrival;
  if (kind.starts_with("net.") || kind == "disk.sync") return Deed::Type::kEffect;
  const bool is_traffic = kind.starts_with("stream.") || std::ranges::count(kDiskTraffic, kind) > 0;
  return is_traffic ? Deed::Type::kTraffic : Deed::Type::kDecision;
}

class DeedList {
 public:
  DeedList(const RunFiles& run, const Moment& moment, Texts texts)
      : run_(run), moment_(moment), texts_(texts) {}

  std::vector<Deed> collect(std::uint32_t sender) && {
    for (const TraceRecord* record : moment_.records) {
      if (!is_checksum(run_.trace, *record)) add_record(*record, sender);
    }
    for (const std::string_view line : moment_.logs) {
      add(Deed::Type::kDecision, "log " + without_numbers(line),
          [&] { return "logs \"" + shortened(line, kQuoteCharactersMax) + "\""; });
    }
    for (const TraceCall* call : moment_.failed_calls) {
      // The outcome of a client's operation says as much.
      add(moment_.is_client ? Deed::Type::kEffect : Deed::Type::kDecision, "fails " + call->name,
          [&] { return shortened(run_.trace.text_of_failure(*call), 2 * kQuoteCharactersMax); });
    }
    add_state();
    for (const std::string_view probe : moment_.probes) {
      add(Deed::Type::kDecision, "probe " + std::string(probe),
          [&] { return "reaches the probe " + std::string(probe); });
    }
    for (const std::size_t index : moment_.answered) add_end(index, "answers ");
    for (const std::size_t index : moment_.ended) add_end(index, "completes ");
    for (const std::size_t index : moment_.called) add_call(run_.history.operations[index]);
    if (moment_.answered.empty()) add_writes();
    return std::move(deeds_);
  }

 private:
  template <class MakeText>
  void add(Deed::Type type, std::string kind, const MakeText& text) {
    deeds_.push_back({type, std::move(kind), texts_ == Texts::kWith ? text() : std::string()});
  }

  void add_record(const TraceRecord& record, std::uint32_t sender) {
    std::string kind = run_.trace.name_of(record);
    const Deed::Type type = type_of_record(kind);
    if (type == Deed::Type::kArrival && kind != "net.deliver") return add_chunk(record, sender);
    if (kind.starts_with("net.")) kind += " " + std::to_string(record.numbers[1]);
    add(type, kind, [&] {
      // Size and time of sending matter only for a message that is late.
      if (type != Deed::Type::kArrival || moment_.late_arrival) return run_.trace.text_of(record);
      return "receives " + run_.trace.label_of(record) + " from " +
             name_of_node(run_.trace, sender);
    });
  }

  void add_chunk(const TraceRecord& record, std::uint32_t sender) {
    const auto* operation =
        moment_.received ? &run_.history.operations[*moment_.received] : nullptr;
    const std::string call =
        operation ? std::string(operation->name()) : run_.trace.call_of(record);
    add(Deed::Type::kArrival, "request " + call, [&] {
      const std::string what =
          operation ? shortened(checker::call_text(*operation), kQuoteCharactersMax) : call;
      std::string text = "receives " + (what.empty() ? "data" : what) + " from " +
                         name_of_node(run_.trace, sender);
      if (moment_.late_arrival == nullptr || !moment_.late_arrival->fault) return text;
      return text + ", delayed by fault " + std::to_string(*moment_.late_arrival->fault);
    });
  }

  // A system that has no records shows its decisions only by its state.
  void add_state() {
    const bool is_explained = std::ranges::count(deeds_, Deed::Type::kDecision, &Deed::type) > 0;
    if (moment_.new_state.empty() || moment_.new_state.size() > kQuoteCharactersMax) return;
    add(is_explained ? Deed::Type::kTraffic : Deed::Type::kDecision,
        "state " + without_numbers(moment_.new_state),
        [&] { return "is now \"" + std::string(moment_.new_state) + "\""; });
  }

  void add_call(const checker::Operation& operation) {
    if (operation.invoked_at == operation.returned_at) return;
    add(Deed::Type::kDecision, "calls " + std::string(operation.name()),
        [&] { return "calls " + shortened(checker::call_text(operation), kQuoteCharactersMax); });
  }

  void add_end(std::size_t index, const std::string& verb) {
    const checker::Operation& operation = run_.history.operations[index];
    add(Deed::Type::kDecision,
        verb + std::string(operation.name()) + " " + outcome_class(operation.outcome), [&] {
          return verb + (moment_.is_client ? "" : client_name(operation.process) + "'s ") +
                 shortened(short_text(operation), 2 * kQuoteCharactersMax);
        });
  }

  void add_writes() {
    for (const std::uint32_t node :
         std::set(moment_.written_to.begin(), moment_.written_to.end())) {
      const auto call = moment_.written_calls.find(node);
      const std::string what = call == moment_.written_calls.end() ? "data" : call->second;
      add(Deed::Type::kEffect, "stream.write " + what,
          [&] { return "sends " + what + " to " + name_of_node(run_.trace, node); });
    }
  }

  const RunFiles& run_;
  const Moment& moment_;
  Texts texts_;
  std::vector<Deed> deeds_;
};

}  // namespace

std::vector<Deed> deeds_of(const RunFiles& run, const std::vector<Moment>& moments,
                           const Moment& moment, Texts texts) {
  return DeedList(run, moment, texts).collect(moment.cause ? moments[*moment.cause].node : 0);
}

std::string name_of_node(const Trace& trace, std::uint32_t node) {
  const auto name = trace.nodes.find(node);
  return name == trace.nodes.end() ? "world" : name->second;
}

std::string without_numbers(std::string_view text) {
  std::string rest;
  while (!text.empty()) {
    const std::string_view word =
        text.substr(0, std::min(text.find_first_of(" =:(,"), text.size()) + 1);
    if (word.find_first_of("0123456789") == std::string_view::npos) rest += word;
    text.remove_prefix(word.size());
  }
  return rest;
}

}  // namespace plumbline::reports
