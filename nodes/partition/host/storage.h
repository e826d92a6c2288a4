#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "nodes/fiber/sync.h"
#include "nodes/partition/host/layout.h"
#include "nodes/partition/state_store/state_store.h"

namespace plumbline::partition {

// The state store that all partitions of a node share. Writes reach it in the order in which they
// are staged, and those that are staged without a suspension between them share a commit.
class Storage {
 public:
  Storage(World& world, std::unique_ptr<state_store::StateStore> store)
      : world_(world), store_(std::move(store)) {}

  Status open(Yield& yield);
  std::shared_ptr<state_store::View> view() { return store_->view(); }
  void stage(state_store::Writes writes);
  // Both cover everything that was staged before the call. After kNoSpace it stays staged.
  Status commit(Yield& yield);
  Status flush(Yield& yield);
  void free_space(const std::function<bool()>& is_wanted) { store_->free_space(is_wanted); }
  // For a task that erases many rows, between two pages. False: the deadline has passed.
  bool wait_for_rewrite(Yield& yield, Instant deadline = Instant::never());
  // `borrow` releases the node's reserve for as long as its result lives.
  void use_reserve(std::function<std::shared_ptr<void>()> borrow) { borrow_ = std::move(borrow); }
  std::uint64_t flush_bytes() const { return store_->flush_bytes(); }
  std::uint64_t bytes() const { return store_->bytes(); }

  // The first of `count` consecutive ones under which nothing is stored.
  std::uint64_t make_number(std::uint64_t count = 1);
  // Erases the keys in the background, also after a restart.
  void drop(Span span);
  // Until keep(), a restart drops the keys.
  void drop_at_restart(const Span& span);
  void keep(const Span& span);

  // The store has failed.
  void halt(const Error& error);

 private:
  void collect(Yield& yield);
  Status erase_page(Yield& yield, Bytes& from);

  World& world_;
  std::unique_ptr<state_store::StateStore> store_;
  state_store::Writes staged_;
  fiber::Mutex committing_;
  std::uint64_t last_number_ = 0;
  std::deque<Span> garbage_;
  std::function<std::shared_ptr<void>()> borrow_;
};

// Calls `take` for each page of the span, until that returns an error.
Status for_pages(Yield& yield, state_store::View& view, Span span,
                 const std::function<Status(const state_store::Page&)>& take);

}  // namespace plumbline::partition
