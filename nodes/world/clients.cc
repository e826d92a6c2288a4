#include "nodes/world/clients.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/world/client_wait.h"

namespace plumbline {
namespace {

// They take descriptors that the node needs for its files, so they are few. But any node has
// descriptors for 16 connections, and with fewer, newcomers close each other before their refusal.
std::uint64_t spare_places_beside(std::uint64_t connections) {
  constexpr std::uint64_t kAllPlacesMin = 16;
  const std::uint64_t share = std::clamp<std::uint64_t>(connections / 8, 2, 32);
  return std::max(share, kAllPlacesMin - std::min(connections, kAllPlacesMin));
}

}  // namespace

std::unique_ptr<ClientPlace> Clients::admit() {
  if (regular_.taken < limits_.connections / 2) told_refusal_ = false;
  if (!is_full()) return std::make_unique<ClientPlace>(shared_from_this());
  // One line stands for many clients.
  if (!std::exchange(told_refusal_, true) && notice_)
    notice_({.text = "refuses further clients: it " + describe_limit()});
  return nullptr;
}

std::unique_ptr<ClientPlace> Clients::admit(Instant now, UniqueFunction<void()> disconnect) {
  if (is_full() && !regular_.idle.empty() &&
      now - regular_.idle.front()->idle_since_ >= kStallMax) {
    regular_.idle.front()->warn("closes idle connections: it " + describe_limit(), now);
    regular_.idle.front()->give_up();
  }
  std::unique_ptr<ClientPlace> place = admit();
  if (!place) {
    // A probe sends its request at once, so a spare place is never kept for a silent client.
    if (spare_.taken >= spare_places_beside(limits_.connections)) {
      if (spare_.idle.empty()) return nullptr;
      spare_.idle.front()->give_up();
    }
    place = std::make_unique<ClientPlace>(shared_from_this());
    place->count_as(&spare_);
  }
  place->disconnect_ = std::move(disconnect);
  return place;
}

std::string Clients::describe_limit() const {
  return "has " + std::to_string(limits_.connections) +
         because(why::kConnectionLimit,
                 " connections, which is its limit; close some, or raise --clients-max");
}

ClientPlace::ClientPlace(std::shared_ptr<Clients> clients) : clients_(std::move(clients)) {
  count_as(&clients_->regular_);
}

ClientPlace::~ClientPlace() { count_as(nullptr); }

void ClientPlace::count_as(Clients::Kind* kind) {
  set_busy();
  if (kind_ != nullptr) --kind_->taken;
  kind_ = kind;
  if (kind_ != nullptr) ++kind_->taken;
}

void ClientPlace::give_up() {
  count_as(nullptr);
  disconnect_();
}

std::optional<std::string> ClientPlace::refusal() {
  if (kind_ != &clients_->spare_) return std::nullopt;
  if (clients_->is_full()) return "the server " + clients_->describe_limit();
  count_as(&clients_->regular_);
  return std::nullopt;
}

void ClientPlace::set_idle(Instant now) {
  if (among_idle_ || kind_ == nullptr || !disconnect_) return;
  among_idle_ = kind_->idle.insert(kind_->idle.end(), this);
  idle_since_ = now;
}

void ClientPlace::set_busy() {
  if (among_idle_) kind_->idle.erase(*std::exchange(among_idle_, std::nullopt));
}

void ClientPlace::warn(const std::string& text, Instant now) {
  const auto [last, is_first] = clients_->warned_.try_emplace(text, now);
  if (!is_first && now < last->second + seconds(60)) return;
  last->second = now;
  if (clients_->notice_) clients_->notice_({.text = text});
}

void ClientPlace::report(Stall stall, Instant now) {
  warn(stall == Stall::kReading ? "disconnects clients that do not read their answers"
                                : "disconnects clients that do not finish their requests",
       now);
}

}  // namespace plumbline
