#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

namespace plumbline {

// Keeps a client with one store. A value without I/O.
//
// Only the servers that the caller has named decide which store that is, never an address that the
// client has learned. Once the store has served a request, the client leaves it in two cases: all
// named servers have another store, or one has a store that an operator has restored or recovered,
// and none of the others answers for the former store.
class StorePin {
 public:
  // The position of a server among the named ones. Nothing: its address was learned.
  using Named = std::optional<std::size_t>;

  // A client that is `given` an identity never leaves that store.
  explicit StorePin(std::size_t servers, std::uint64_t given = 0)
      : servers_(servers), store_(given), is_given_(given != 0), has_served_(is_given_) {}

  // Zero: not known yet.
  std::uint64_t store() const { return store_; }
  // A server with another identity must refuse the request. Zero: any store may answer.
  std::uint64_t required_at(Named server) const { return has_served_ || !server ? store_ : 0; }

  // Returns whether the answer counts. `store` is zero if the server names none.
  bool receive(Named server, std::uint64_t store, bool is_on_purpose) {
    if (server && !has_served_ && store != 0) store_ = store;
    if (store == 0 || store_ == 0) return true;
    if (store == store_) {
      others_.clear();
      gone_.clear();
      return true;
    }
    if (!server || is_given_) return false;
    others_.insert(*server);
    gone_.insert(*server);
    if ((is_on_purpose ? gone_ : others_).size() == servers_) *this = StorePin(servers_);
    return false;
  }
  void note_silence(Named server) {
    if (server) gone_.insert(*server);
  }
  // The last answer has needed a quorum.
  void note_service() { has_served_ = store_ != 0; }

 private:
  std::size_t servers_;
  std::uint64_t store_;
  bool is_given_;
  bool has_served_;
  // Since the store's last answer: the named servers that have another store, and those that have
  // another store or are silent.
  std::set<std::size_t> others_;
  std::set<std::size_t> gone_;
};

}  // namespace plumbline
