#include "sim/ledger.h"

#include <bit>
#include <utility>

namespace plumbline::sim {

void Ledger::begin(const void* handle, Request request) {
  open_[std::bit_cast<std::uintptr_t>(handle)] = requests_.size();
  requests_.push_back(std::move(request));
}

void Ledger::end(const void* handle, TrueTime now, marks::Answer answer, std::string_view detail) {
  constexpr std::size_t kDetailBytes = 400;
  const auto found = open_.extract(std::bit_cast<std::uintptr_t>(handle));
  if (!found) return;
  Request& request = requests_[found.mapped()];
  request.ended = now;
  request.answer = answer;
  if (answer == marks::Answer::kServed) return;
  request.detail = detail.substr(0, kDetailBytes);
  if (answer == marks::Answer::kNone) return;
  for (const auto& [text, reasons] : reasons_) {
    if (detail.find(text) != std::string_view::npos)
      request.reasons.insert(reasons.begin(), reasons.end());
  }
}

void Ledger::give_reason(const void* handle, Why why) {
  const auto found = open_.find(std::bit_cast<std::uintptr_t>(handle));
  if (found != open_.end()) requests_[found->second].reasons.insert(why);
}

void Ledger::note_reason(Why why, std::string_view text) {
  if (!first_client_ || text.empty()) return;
  auto known = reasons_.find(text);
  if (known == reasons_.end()) known = reasons_.try_emplace(std::string(text)).first;
  known->second.insert(why);
}

void Ledger::note_end_of(NodeId client, TrueTime now) {
  for (const auto& [handle, index] : open_) {
    if (requests_[index].client == client) requests_[index].ended = now;
  }
  std::erase_if(open_, [&](const auto& one) { return requests_[one.second].client == client; });
}

}  // namespace plumbline::sim
