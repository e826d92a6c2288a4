#include "scenarios/run/stuck.h"

#include <algorithm>

#include "scenarios/run/identity.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kStuckTextMax = 160;

// Removes the text up to the first separator, and that too.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), first.size() + separator.size()));
  return first;
}

}  // namespace

std::string without_particulars(std::string_view text) {
  text = text.substr(0, text.find('\n'));
  std::string general;
  while (!text.empty() && general.size() < kStuckTextMax) {
    const std::string_view word = take_until(text, " ");
    const std::size_t digit = word.find_first_of("0123456789");
    if (!general.empty()) general += ' ';
    if (digit == std::string_view::npos) {
      general += word;
      continue;
    }
    general += digit == 1 && word.front() == 'n' ? "a node" : "N";
    if (word.back() == ',' || word.back() == ':') general += word.back();
  }
  return general;
}

Stall outage_of(NodeId node, const std::string& name, const std::string& reason) {
  if (reason.empty()) return {"node-down", node, name + " is down", true};
  return {"node-down/" + gist_of(reason), node, name + " is down: " + reason, true};
}

std::string clauses_of(const std::vector<Stall>& stalls) {
  std::string clauses;
  for (const Stall& stall : stalls) clauses += "; " + stall.text;
  return clauses;
}

}  // namespace plumbline::scenarios
