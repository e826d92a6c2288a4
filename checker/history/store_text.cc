#include "checker/history/store_text.h"

#include <algorithm>
#include <cctype>
#include <functional>

#include "checker/history/utf8.h"

namespace plumbline::checker {
namespace {

constexpr std::size_t kStepsPrinted = 16;
constexpr std::size_t kItemsPrinted = 6;

std::string list_items(std::size_t count, std::size_t most, std::string_view separator,
                       const std::function<std::string(std::size_t)>& item) {
  std::string out;
  for (std::size_t i = 0; i < count; ++i) {
    if (i > 0) out += separator;
    if (i == most) return out + "... " + std::to_string(count - most) + " more";
    out += item(i);
  }
  return out;
}

std::string list_each(const Value& list, std::string (*item)(const Value&),
                      std::string_view separator = ", ") {
  return list_items(list.list().size(), kItemsPrinted, separator,
                    [&](std::size_t i) { return item(list.list()[i]); });
}

// A name or a key, without quotes.
std::string bare_text(const Value& value) {
  if (!value.is_string() || value.text().empty()) return to_text(value);
  return with_controls_escaped(value.text());
}

// ---- requests ----

std::string key_range_text(const Value& key, const Value& end) {
  constexpr std::string_view kNoEnd("\0", 1);
  if (end.is_nil() || end.text().empty()) return bare_text(key);
  if (end.text() == kNoEnd) return key.text() <= kNoEnd ? "all keys" : "from " + bare_text(key);
  std::string after(key.text());
  if (!after.empty() && after.back() != '\xff') {
    ++after.back();
    if (after == end.text()) return "prefix " + bare_text(key);
  }
  return "[" + bare_text(key) + ", " + bare_text(end) + ")";
}

std::string request_option_text(const Value& name, const Value& value) {
  if (value.is_bool()) return value.truth() ? ", " + bare_text(name) : "";
  if (value == Value(0)) return "";
  if (name.text() == "start") return ", from revision " + to_text(value);
  if (name.text() == "revision") return ", at revision " + to_text(value);
  if (name.text() == "filter") return ", without " + bare_text(value) + "s";
  return ", " + bare_text(name) + " " + bare_text(value);
}

std::string compare_text(const Value& compare) {
  const Value::List& parts = compare.list();
  return bare_text(parts[0]) + "(" +
         key_range_text(parts[2], parts.size() > 4 ? parts[4] : Value()) + ") " +
         bare_text(parts[1]) + " " + to_text(parts[3]);
}

std::string branches_text(const Value::List& txn) {
  std::string out = list_each(txn[2], kv_request_text);
  // Without a comparison, the other branch never runs.
  if (txn[1].list().empty()) return out;
  out = "if " + list_each(txn[1], compare_text, " and ") + (out.empty() ? "" : " then " + out);
  return txn[3].list().empty() ? out : out + " else " + list_each(txn[3], kv_request_text);
}

// ---- answers ----

// Of [key, value, ...] and [server, content].
std::string named_value_text(const Value& pair) {
  if (!pair.is_list() || pair.list().size() < 2) return to_text(pair);
  return bare_text(pair.list()[0]) + ": " + to_text(pair.list()[1]);
}

std::string named_values_text(const Value& pairs) {
  return pairs.is_list() ? "{" + list_each(pairs, named_value_text) + "}" : to_text(pairs);
}

std::string kv_response_text(const Value& response) {
  const Value::List& parts = response.list();
  const std::string_view kind = parts[0].text();
  if (kind == "error") return "error " + bare_text(parts[1]);
  if (kind == "put") return parts[1].is_nil() ? "ok" : "replaced " + to_text(parts[1].list()[1]);
  if (kind == "delete") {
    return to_text(parts[1]) + " deleted" +
           (parts[2].list().empty() ? "" : " " + named_values_text(parts[2]));
  }
  if (kind == "txn") {
    const std::string branch = parts[1].truth() ? "succeeded" : "compare failed";
    const bool tells_more = std::ranges::any_of(
        parts[2].list(), [](const Value& inner) { return !inner.list()[1].is_nil(); });
    return tells_more ? branch + " (" + list_each(parts[2], kv_response_text) + ")" : branch;
  }
  const auto shown = static_cast<std::int64_t>(parts[1].list().size());
  if (shown == parts[2].number()) return shown == 0 ? "no key" : named_values_text(parts[1]);
  return (shown == 0 ? "" : named_values_text(parts[1]) + ", ") + "count " + to_text(parts[2]);
}

std::string watch_event_text(const Value& event) {
  const Value::List& what = event.list()[1].list();
  const bool put = event.list()[0].text() == "put";
  return bare_text(event.list()[0]) + "(" + bare_text(what[0]) +
         (put ? ", " + to_text(what[1]) : "") + ") at revision " + to_text(what[put ? 3 : 1]);
}

std::string notice_text(const Value& notice) {
  const Value::List& parts = notice.list();
  if (parts[0].text() != "events") return bare_text(parts[0]) + " at revision " + to_text(parts[2]);
  return parts[3].list().empty() ? "no events" : list_each(parts[3], watch_event_text);
}

// No rule of the format fixes the shape of a state.
std::optional<std::string> server_state_text(const Value& state) {
  if (!state.is_list() || state.list().size() != 3) return std::nullopt;
  const Value::List& parts = state.list();
  const std::string revision = " of revision " + to_text(parts[1]);
  if (parts[0] == Value("state")) return named_values_text(parts[2]) + revision;
  if (parts[0] == Value("hash")) return "hash " + to_text(parts[2]) + revision;
  if (parts[0] != Value("copies") || !parts[1].is_list()) return std::nullopt;
  return "copies " + named_values_text(parts[2]) + ", owners " + list_each(parts[1], bare_text);
}

std::string lease_ttl_text(const Value& lease, const Value& seconds) {
  return (lease == Value(0) ? "" : "lease " + to_text(lease) + ", ") + "ttl " + to_text(seconds) +
         " s";
}

}  // namespace

std::string step_key_text(const Value& key) {
  const std::string text = bare_text(key);
  const bool number = text[0] == '-' || std::isdigit(static_cast<unsigned char>(text[0])) != 0;
  return number || !key.is_string() ? "key " + text : text;
}

std::string txn_step_text(const Operation& txn, std::size_t i, const Contrast& contrast) {
  const Value::List& step = txn.arguments[i].list();
  const std::string key = step_key_text(step[1]);
  if (step[0].text() != "r") {
    return (step[0].text() == "w" ? "write(" : "append(") + key + ", " + contrast.text(step[2]) +
           ")";
  }
  return "read(" + key +
         (txn.results.empty() ? ")" : ") = " + contrast.text(txn.results[i].list()[2]));
}

std::string kv_request_text(const Value& request) {
  const Value::List& parts = request.list();
  if (parts[0].text() == "txn") return "txn(" + branches_text(parts) + ")";
  std::string out = bare_text(parts[0]) + "(";
  out += parts[0].text() == "put" ? bare_text(parts[1]) + ", " + to_text(parts[2])
                                  : key_range_text(parts[1], parts[2]);
  for (std::size_t i = 3; i < parts.size(); ++i) {
    out += request_option_text(parts[i].list()[0], parts[i].list()[1]);
  }
  return out + ")";
}

std::optional<std::string> store_call_text(const Operation& op, const Contrast& contrast) {
  if (fault_of(op)) return std::nullopt;
  const Values& arguments = op.arguments;
  const auto call = [&](const std::string& text) {
    return std::string(op.name()) + "(" + (op.key.empty() ? "" : op.key + ", ") + text + ")";
  };
  switch (op.function) {
    case Function::kKv:
    case Function::kWatch: return kv_request_text(arguments[0]);
    case Function::kTxn:
      return call(list_items(arguments.size(), kStepsPrinted, ", ",
                             [&](std::size_t i) { return txn_step_text(op, i, contrast); }));
    case Function::kTransfer:
      return call(to_text(arguments[2]) + " from account " + to_text(arguments[0]) + " to " +
                  to_text(arguments[1]));
    case Function::kCompact: return call("revision " + to_text(arguments[0]));
    case Function::kLeaseGrant: return call(lease_ttl_text(arguments[0], arguments[1]));
    default: return std::nullopt;
  }
}

std::optional<std::string> store_results_text(const Operation& op) {
  const Values& results = op.results;
  if (results.empty() || fault_of(op)) return std::nullopt;
  switch (op.function) {
    case Function::kTxn: return "";
    case Function::kKv: return results[0].list()[1].is_nil() ? "" : kv_response_text(results[0]);
    case Function::kWatch:
      return list_items(results.size(), kItemsPrinted, "; ",
                        [&](std::size_t i) { return notice_text(results[i]); });
    case Function::kState: return server_state_text(results[0]);
    case Function::kCompact:
    case Function::kLeaseRevoke:
    case Function::kLeaseGrant:
    case Function::kLeaseKeepAlive:
      if (results[0].is_list()) return kv_response_text(results[0]);
      if (results.size() == 2) return lease_ttl_text(results[0], results[1]);
      return results[0] == Value(0) ? "no such lease" : lease_ttl_text(0, results[0]);
    default: return std::nullopt;
  }
}

}  // namespace plumbline::checker
