#include "nodes/world/clients.h"

#include <algorithm>
#include <string>
#include <utility>

namespace plumbline {

std::unique_ptr<ClientPlace> Clients::admit() {
  const std::uint64_t most = limits_.connections;
  if (places_.size() < most / 2) told_refusal_ = false;
  if (most == 0 || places_.size() < most) {
    return std::make_unique<ClientPlace>(shared_from_this(), next_++);
  }
  tell(told_refusal_, "refuses further clients: it has " + std::to_string(most) +
                          " connections, and no file descriptors for more");
  return nullptr;
}

void Clients::disconnect_unread() {
  while (unread_ > limits_.unread_bytes) {
    ClientPlace& largest =
        *std::max_element(places_.begin(), places_.end(), [](const auto& a, const auto& b) {
           return a.second->unread_ < b.second->unread_;
         })->second;
    if (unread_ - largest.unread_ <= limits_.unread_bytes) return;
    tell(told_unread_, "disconnects clients that do not read their answers: more than " +
                           std::to_string(limits_.unread_bytes >> 20) + " MiB wait for them");
    largest.set_unread(0);
    largest.disconnect_();
  }
}

void Clients::tell(bool& told, std::string text) {
  if (!std::exchange(told, true) && notice_) notice_({.text = std::move(text)});
}

ClientPlace::ClientPlace(std::shared_ptr<Clients> clients, std::uint64_t number)
    : clients_(std::move(clients)), number_(number) {
  clients_->places_.emplace(number, this);
}

ClientPlace::~ClientPlace() {
  set_unread(0);
  clients_->places_.erase(number_);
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

void ClientPlace::set_unread(std::size_t bytes) {
  const bool grows = bytes > unread_;
  clients_->unread_ += bytes - unread_;
  unread_ = bytes;
  if (grows) return clients_->disconnect_unread();
  if (clients_->unread_ < clients_->limits_.unread_bytes / 2) clients_->told_unread_ = false;
}

}  // namespace plumbline
