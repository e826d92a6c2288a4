// The words for a record of a trace: Trace::text_of() and Trace::label_of().

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "reports/run/trace_reader.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using RecordNumbers = std::array<std::uint64_t, 4>;

// The label of a message, in the texts of the network's kinds.
constexpr std::string_view kLabelPlaces = "{b:name}({c}, {d})";

// The values of Errc. They are part of trace hashes, so they never change.
constexpr std::string_view kErrorNames =
    "not found|exists already|input/output error|no space left|corrupt|invalid|connection reset|"
    "connection refused|node is stopping|not supported here";

// The text in a file has only places that every release can fill in. These texts replace it.
constexpr std::pair<std::string_view, std::string_view> kClearerTexts[] = {
    {"net.deliver", "receives {b:name}({c}, {d}) from n{a}, {d} bytes"},
    {"stream.chunk", "connection {a}: receives {c} bytes from the {b:server|client}"},
    {"stream.finished", "connection {a}: the {b:client|server} has finished writing"},
    {"stream.reset", "connection {a} breaks at the {b:client|server}"},
    {"clock.frozen", "its {b:clock|wall clock} {a:runs again|stops}"},
    {"disk.read", "reads {c} bytes of {a:name} at offset {b}"},
    {"disk.write", "writes {c} bytes to {a:name} at offset {b}"},
    {"log.failed", "can no longer write its log: {a:error}"},
    {"log.refused", "cannot use its log: {a:error}"},
    {"replica.snapshot_refused", "cannot store the snapshot at entry {a}: {b:error}"},
    {"replica.snapshot_unreadable", "cannot read its snapshot at entry {a}: {b:error}"},
    {"replica.snapshot_transfer_ended",
     "ends the transfer of the snapshot at entry {b} to r{a} after {c} bytes: "
     "{d:unfinished|done|refused|given up}"},
    {"partition.reshaped",
     "group {a} applies step {b} ({c:txn|prepare|decide|finish|forget|split|freeze|thaw|absorb|"
     "refuse|open|close}) as entry {d}"}};

std::uint64_t magnitude_of(std::uint64_t bits) { return std::min(bits, 0 - bits); }
bool has_sign(std::uint64_t bits) { return static_cast<std::int64_t>(bits) < 0; }

std::string signed_milliseconds(std::uint64_t ns) {
  const std::uint64_t size = magnitude_of(ns);
  return fmt::format("{}{}.{:03} ms", has_sign(ns) ? "-" : "", size / 1'000'000,
                     size / 1'000 % 1'000);
}

std::string ppm_as_percent(std::uint64_t ppm) {
  return fmt::format("{:g} %", static_cast<double>(ppm) / 10'000);
}

// One of "zero|one|two", or the number if there are too few.
std::string choose_word(std::string_view words, std::uint64_t number) {
  for (std::uint64_t i = 0; i < number; ++i) {
    const std::size_t bar = words.find('|');
    if (bar == words.npos) return std::to_string(number);
    words.remove_prefix(bar + 1);
  }
  return std::string(words.substr(0, words.find('|')));
}

// What stands for a place of sim/TRACE_FORMAT.md; nothing for any other text in braces.
std::optional<std::string> fill_place(std::string_view place, const RecordNumbers& numbers,
                                      const Trace& trace) {
  if (place.empty() || place[0] < 'a' || place[0] > 'd') return std::nullopt;
  const std::uint64_t number = numbers[static_cast<std::size_t>(place[0] - 'a')];
  const std::string_view form = place.substr(1);
  if (form.empty()) return std::to_string(number);
  if (form == ":ms") return signed_milliseconds(number);
  if (form == ":error") return choose_word(kErrorNames, number);
  if (form == ":name" && trace.names.contains(number)) return trace.names.at(number);
  if (form == ":x" || form == ":name") return fmt::format("{:016x}", number);
  if (form[0] == ':' && form.find('|') != form.npos) return choose_word(form.substr(1), number);
  return std::nullopt;
}

// "1 entries" becomes "1 entry". `text` is what follows the number.
std::string take_singular(std::string_view& text) {
  for (const std::string_view plural :
       {" bytes", " entries", " log entries", " records", " log records", " reads", " sectors",
        " segments", " voters", " learners", " groups", " disks", " commands"}) {
    if (!text.starts_with(plural)) continue;
    text.remove_prefix(plural.size());
    if (plural.ends_with("ies")) return std::string(plural.substr(0, plural.size() - 3)) + "y";
    return std::string(plural.substr(0, plural.size() - 1));
  }
  return {};
}

std::string fill_places(std::string_view text, const RecordNumbers& numbers, const Trace& trace) {
  std::string out;
  while (!text.empty()) {
    const std::size_t open = text.find('{');
    out += text.substr(0, open);
    if (open == text.npos) break;
    text.remove_prefix(open);
    const std::size_t close = text.find('}');
    const auto value =
        close == text.npos ? std::nullopt : fill_place(text.substr(1, close - 1), numbers, trace);
    out += value ? *value : "{";
    text.remove_prefix(value ? close + 1 : 1);
    if (value == "1" && out.ends_with(" 1")) out += take_singular(text);
  }
  return out;
}

// The phrases whose numbers are not 0.
std::string list_effects(std::initializer_list<std::pair<std::uint64_t, std::string>> effects,
                         const char* without_any) {
  std::string text;
  for (const auto& [number, phrase] : effects) {
    if (number != 0) text += (text.empty() ? "" : ", ") + phrase;
  }
  return text.empty() ? without_any : text;
}

// The text of a kind whose numbers hold flags, a sign or several values. Empty for other kinds.
std::string unpack_numbers(std::string_view kind, const RecordNumbers& numbers) {
  const auto [a, b, c, d] = numbers;
  if (kind == "link.set") {
    return "link n{a} to n{b} " + list_effects({{c & 1, "is blocked"},
                                                {c & 2, "holds all messages back"},
                                                {d, "delays messages by up to {d:ms}"}},
                                               "is open, without extra delay");
  }
  if (kind == "link.chances") {
    const std::uint64_t resets = d & UINT32_MAX;
    return "link n{a} to n{b} " +
           list_effects(
               {{c, "loses " + ppm_as_percent(c) + " of messages"},
                {d >> 32, "repeats " + ppm_as_percent(d >> 32) + " of messages"},
                {resets, "breaks a connection at " + ppm_as_percent(resets) + " of chunks"}},
               "has no extra chance of loss or repetition");
  }
  if (kind == "disk.faults") {
    return "its disk " +
           list_effects({{a, "fails " + ppm_as_percent(a) + " of reads"},
                         {b, "fails " + ppm_as_percent(b) + " of writes"},
                         {c, "fails " + ppm_as_percent(c) + " of syncs"},
                         {d & 1, "is full"},
                         {d & 2, "only pretends to sync"},
                         {(d >> 8) != 100, fmt::format("has {} % of its normal latency", d >> 8)}},
                        "works normally again");
  }
  if (kind == "clock.rate") {
    if (a == 0) return "its clock runs at the true rate";
    return "its clock runs " + ppm_as_percent(magnitude_of(a)) + (has_sign(a) ? " slow" : " fast");
  }
  if (kind == "replica.snapshot_given_up") {
    return std::string("stops writing the snapshot at entry {a}: ") +
           (b == 0 ? "a leader's snapshot has replaced it" : "{b:error}");
  }
  return {};
}

std::string choose_text(const TraceKind& kind, const RecordNumbers& numbers, const Trace& trace) {
  for (const auto& [name, text] : kClearerTexts) {
    if (name == kind.name) return std::string(text);
  }
  const auto lacks = [&](const char* path) { return fill_places(path, numbers, trace).empty(); };
  if (kind.name == "disk.sync_directory" && lacks("{a:name}")) return "syncs its top directory";
  if (kind.name == "disk.name_lost") {
    if (lacks("{a:name}")) return "loses {b:name}: its directory was not synced";
    if (lacks("{b:name}")) return "has the removed {a:name} again: its directory was not synced";
    return "loses the renaming of {a:name} to {b:name}: the directory was not synced";
  }
  const std::string unpacked = unpack_numbers(kind.name, numbers);
  return unpacked.empty() ? kind.text : unpacked;
}

// The first of the items, which are ordered by this member, in which it is at least `value`.
template <class Item>
auto first_with(const std::vector<Item>& items, std::uint64_t Item::* member, std::uint64_t value) {
  return std::partition_point(items.begin(), items.end(),
                              [&](const Item& item) { return item.*member < value; });
}

// The number of a record of a complete trace, or of a copy of one; UINT64_MAX if it has none.
std::uint64_t find_record_number(const Trace& trace, const TraceRecord& record) {
  const std::vector<TraceRecord>& all = trace.records;
  const std::less<> before;
  if (!before(&record, all.data()) && before(&record, all.data() + all.size())) {
    return static_cast<std::uint64_t>(&record - all.data());
  }
  for (auto one = first_with(all, &TraceRecord::event, record.event);
       one != all.end() && one->event == record.event; ++one) {
    if (one->kind == record.kind && one->node == record.node && one->numbers == record.numbers) {
      return static_cast<std::uint64_t>(one - all.begin());
    }
  }
  return UINT64_MAX;
}

const TraceArrival* find_arrival(const Trace& trace, std::uint64_t record) {
  const auto found = first_with(trace.arrivals, &TraceArrival::record, record);
  return found != trace.arrivals.end() && found->record == record ? &*found : nullptr;
}

// REQUIRES: the record is about a message, not a chunk.
const TraceRecord* find_sending(const Trace& trace, std::uint64_t record) {
  const TraceArrival* const arrival = find_arrival(trace, record);
  if (arrival == nullptr || arrival->sent_after - 1 >= trace.records.size()) return nullptr;
  return &trace.records[arrival->sent_after - 1];
}

// Since the sending of a chunk has no record, the sender and the time come from the details.
std::string describe_origin(const Trace& trace, const TraceRecord& record, std::uint64_t number) {
  const TraceArrival* const arrival = find_arrival(trace, number);
  if (arrival == nullptr) return {};
  const auto sent_at = [](std::int64_t ns) { return ", sent at " + seconds_number(ns, 6) + " s"; };
  if (trace.name_of(record) != "stream.chunk") {
    const TraceRecord* const sending = find_sending(trace, number);
    return sending == nullptr ? "" : sent_at(sending->time_ns);
  }
  const std::string sender = " " + trace.node_name(arrival->sender);
  if (record.event >= trace.events.size()) return sender;
  const std::uint64_t event = std::min(record.event, trace.events[record.event].scheduled_by);
  return sender + sent_at(trace.events[event].time_ns);
}

// "fault 4 (delay)". The beginning of each fault has a remark, which makes it quick to find.
std::string name_fault(const Trace& trace, std::uint32_t fault) {
  for (const auto& [number, remark] : trace.remarks) {
    if (number >= trace.records.size()) break;
    const TraceRecord& record = trace.records[number];
    if (record.numbers[0] == fault && trace.name_of(record) == "fault.started") {
      return fill_places("fault {a} ({b:name})", record.numbers, trace);
    }
  }
  return fmt::format("fault {}", fault);
}

// The name of a client, or of a program's node, is not "n" with its id.
void name_nodes(const Trace& trace, const TraceRecord& record, std::string& pattern) {
  const std::string kind = trace.name_of(record);
  if (!kind.starts_with("net.") && !kind.starts_with("link.") && !kind.starts_with("moment."))
    return;
  for (std::size_t i = 0; i < record.numbers.size(); ++i) {
    const std::size_t at = pattern.find(std::string{'n', '{', "abcd"[i], '}'});
    if (at == pattern.npos) continue;
    pattern.replace(at, 4, trace.node_name(static_cast<std::uint32_t>(record.numbers[i])));
  }
}

std::string describe_mishaps(const Trace& trace, std::uint64_t record) {
  std::string text;
  for (auto one = first_with(trace.mishaps, &TraceMishap::record, record);
       one != trace.mishaps.end() && one->record == record; ++one) {
    if (one->type == TraceMishap::Type::kLost && !one->fault) continue;
    text += "; " + choose_word("caused|delayed|repeated", static_cast<std::uint64_t>(one->type)) +
            " by " + (one->fault ? name_fault(trace, *one->fault) : "chance");
  }
  return text;
}

}  // namespace

std::string Trace::label_of(const TraceRecord& record) const {
  const std::string kind = name_of(record);
  if (!kind.starts_with("net.") || kind == "net.closed") return {};
  const std::string name = fill_places("{b:name}", record.numbers, *this);
  const TraceRecord* const sending =
      kind == "net.deliver" ? find_sending(*this, find_record_number(*this, record)) : &record;
  if (sending == nullptr) return name;
  if (const auto body = remarks.find(find_record_number(*this, *sending)); body != remarks.end())
    return name + body->second;
  const RecordNumbers numbers = {sending->numbers[2], sending->numbers[3]};
  std::string_view text = numbers == RecordNumbers{} ? "" : "{a}, {b}";
  if (const auto label = labels.find(name); label != labels.end()) text = label->second;
  return text.empty() ? name : name + "(" + fill_places(text, numbers, *this) + ")";
}

std::string Trace::call_of(const TraceRecord& chunk) const {
  if (calls.empty() || chunk.event >= events.size() || name_of(chunk) != "stream.chunk") return {};
  const TraceArrival* const arrival = find_arrival(*this, find_record_number(*this, chunk));
  if (arrival == nullptr) return {};
  const bool is_request = chunk.numbers[1] == 1;
  const std::uint64_t event = is_request ? events[chunk.event].scheduled_by : chunk.event;
  const std::uint32_t caller = is_request ? arrival->sender : chunk.node;
  const std::uint32_t server = is_request ? chunk.node : arrival->sender;
  for (auto call = first_with(calls, &TraceCall::event, event);
       call != calls.end() && call->event == event; ++call) {
    if (call->node != caller || (call->server != server && call->server != 0)) continue;
    if ((call->step == TraceCall::Step::kSent) != is_request) continue;
    return is_request ? call->name : "the answer to " + call->name;
  }
  return {};
}

std::string Trace::text_of_failure(const TraceCall& call) const {
  return "its call " + call.name + (call.server == 0 ? "" : " to " + node_name(call.server)) +
         " fails" + (call.detail.empty() ? "" : ": " + call.detail);
}

std::string Trace::text_of(const TraceRecord& record) const {
  const auto kind = kinds.find(record.kind);
  if (kind == kinds.end() || kind->second.text.empty()) {
    return fmt::format("{} {}", name_of(record), fmt::join(record.numbers, " "));
  }
  std::string pattern = choose_text(kind->second, record.numbers, *this);
  std::string text;
  name_nodes(*this, record, pattern);
  const bool is_message = kind->second.name.starts_with("net.");
  if (is_message) {
    if (const std::size_t label = pattern.find(kLabelPlaces); label != pattern.npos) {
      text = pattern.substr(0, label) + label_of(record);
      pattern.erase(0, label + kLabelPlaces.size());
    }
  }
  text += fill_places(pattern, record.numbers, *this);
  const std::uint64_t number = find_record_number(*this, record);
  if (const auto remark = remarks.find(number); remark != remarks.end() && !is_message)
    text += remark->second;
  return text + describe_origin(*this, record, number) + describe_mishaps(*this, number);
}

}  // namespace plumbline::reports
