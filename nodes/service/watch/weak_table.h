#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <utility>

namespace plumbline::watch {

// Finds what another stream still holds, so that both share it.
template <class Key, class Value>
class WeakTable {
 public:
  std::shared_ptr<Value> find(const Key& key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? nullptr : found->second.lock();
  }
  void put(Key key, const std::shared_ptr<Value>& value) {
    if (values_.size() > 2 * alive_) {
      std::erase_if(values_, [](const auto& one) { return one.second.expired(); });
      alive_ = values_.size();
    }
    values_.insert_or_assign(std::move(key), value);
  }

 private:
  std::map<Key, std::weak_ptr<Value>> values_;
  std::size_t alive_ = 0;  // at the last count
};

}  // namespace plumbline::watch
