#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "nodes/base/assert.h"

namespace plumbline::sim {

// An ordered map from numbers, whose copies share what neither has changed. It has one chunk for
// each kChunkKeys keys, so a copy costs a pointer for each chunk, and a first change one chunk.
//
// Invariants: no chunk is empty. The entries of a shared chunk never change. A chunk's `summary` is
// the user's cache of facts about its entries, and is reset whenever they may change.
template <class Value, std::uint64_t kChunkKeys, class Summary = std::monostate>
class SharedMap {
 public:
  using Entries = std::map<std::uint64_t, Value>;
  struct Chunk {
    Entries entries;
    mutable Summary summary = {};
  };
  using Chunks = std::map<std::uint64_t, std::shared_ptr<Chunk>>;  // by first_key_of() their keys

  // Any change of the map invalidates it.
  class Iterator {
   public:
    using value_type = Entries::value_type;
    using difference_type = std::ptrdiff_t;

    Iterator() = default;
    Iterator(const Chunks& chunks, std::uint64_t key)
        : chunk_(chunks.lower_bound(first_key_of(key))), end_(chunks.end()) {
      if (chunk_ == end_) return;
      entry_ = chunk_->second->entries.lower_bound(key);
      leave_finished_chunk();
    }

    const value_type& operator*() const { return *entry_; }
    const value_type* operator->() const { return &*entry_; }
    Iterator& operator++() {
      ++entry_;
      leave_finished_chunk();
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
    bool operator==(const Iterator& other) const { return address() == other.address(); }

   private:
    const value_type* address() const { return chunk_ == end_ ? nullptr : &*entry_; }
    void leave_finished_chunk() {
      if (entry_ == chunk_->second->entries.end() && ++chunk_ != end_)
        entry_ = chunk_->second->entries.begin();
    }

    Chunks::const_iterator chunk_ = {};
    Chunks::const_iterator end_ = {};
    Entries::const_iterator entry_ = {};
  };

  static std::uint64_t first_key_of(std::uint64_t key) { return key - key % kChunkKeys; }
  const Chunks& chunks() const { return chunks_; }

  bool empty() const { return chunks_.empty(); }
  Iterator begin() const { return lower_bound(0); }
  Iterator end() const { return {}; }
  Iterator lower_bound(std::uint64_t key) const { return {chunks_, key}; }
  Iterator find(std::uint64_t key) const {
    const Iterator found = lower_bound(key);
    return found != end() && found->first == key ? found : end();
  }
  bool contains(std::uint64_t key) const { return find(key) != end(); }
  const Value& at(std::uint64_t key) const {
    return chunks_.at(first_key_of(key))->entries.at(key);
  }
  // REQUIRES: !empty().
  std::uint64_t last_key() const { return chunks_.rbegin()->second->entries.rbegin()->first; }

  // The entry, and whether it is new. Change it only until the map is copied or summarized.
  std::pair<Value&, bool> edit(std::uint64_t key) {
    const auto [entry, is_new] = own(key).try_emplace(key);
    return {entry->second, is_new};
  }

  void erase(std::uint64_t key) {
    if (!contains(key)) return;
    Entries& entries = own(key);
    entries.erase(key);
    if (entries.empty()) chunks_.erase(first_key_of(key));
  }

  // Exchanges the entries from `first` on for those of `tail`. REQUIRES: it has no earlier key.
  SharedMap replace_from(std::uint64_t first, SharedMap tail) {
    PLUMB_ASSERT(tail.empty() || tail.begin()->first >= first);
    SharedMap taken;
    const std::uint64_t border = first_key_of(first);
    for (auto one = chunks_.lower_bound(border); one != chunks_.end();) {
      const auto chunk = one++;
      if (chunk->second->entries.begin()->first >= first) {
        taken.chunks_.insert(chunks_.extract(chunk));
      } else if (chunk->second->entries.rbegin()->first >= first) {
        Entries& entries = own(border);
        for (auto entry = entries.lower_bound(first); entry != entries.end();)
          taken.own(border).insert(entries.extract(entry++));
      }
    }
    chunks_.merge(tail.chunks_);
    if (!tail.empty()) own(border).merge(tail.own(border));
    return taken;
  }

 private:
  // The chunk for this key, which is then not shared.
  Entries& own(std::uint64_t key) {
    std::shared_ptr<Chunk>& chunk = chunks_[first_key_of(key)];
    if (chunk == nullptr) chunk = std::make_shared<Chunk>();
    if (chunk.use_count() > 1) chunk = std::make_shared<Chunk>(*chunk);
    chunk->summary = {};
    return chunk->entries;
  }

  Chunks chunks_;
};

}  // namespace plumbline::sim
