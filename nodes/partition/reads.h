#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "nodes/partition/router.h"
#include "nodes/partition/writer.h"

namespace plumbline::partition {

// A replica at one instant.
struct Reading {
  std::shared_ptr<const mkv::Record> record;
  std::shared_ptr<state_store::View> view;
};

// Linearizable reads of this node's replicas. They write nothing to the log, unless a row is due to
// expire.
class Reads {
 public:
  using MustWait = std::function<bool(const mkv::Ledger&)>;

  Reads(Context& context, Router& router, Writer& writer)
      : context_(context), router_(router), writer_(writer) {}

  // A state that has all acknowledged writes, and whose locks are not in the way. Nothing if the
  // replica does not serve, or that takes too long.
  std::optional<Reading> settle(Yield& yield, GroupId group, Instant deadline,
                                const MustWait& must_wait, bool may_be_vacant = false);

  // A call of the kind SCAN or BINLOG, or a REQUEST that only reads.
  mkv::Reply read(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline);

 private:
  Result<mkv::Reply> get(Yield& yield, const Reading& at, const mkv::Command& command,
                         std::uint64_t& first_expiry) const;

  Context& context_;
  Router& router_;
  Writer& writer_;
};

}  // namespace plumbline::partition
