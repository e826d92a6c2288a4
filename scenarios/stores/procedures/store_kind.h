#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "nodes/replica/replica.h"
#include "nodes/service/salvage/survey.h"
#include "nodes/storage/engine.h"

namespace plumbline::procedures {

// Flushes and compactions occur in short runs too.
inline constexpr storage::EngineOptions kSmallEngine{
    .flush_bytes = 32 << 10, .cache_bytes = 64 << 10, .table_bytes = 32 << 10};

template <class T>
Status status_of(const Result<T>& result) {
  return result ? Status() : result.error();
}

// A request to one server, as through a load balancer.
struct Call {
  Yield& yield;
  World& world;
  Address server;
  Instant deadline;
  std::uint64_t* revision = nullptr;  // receives that of the answer, or its etag
};

// What differs between the five stores.
struct StoreKind {
  bool is_ring() const { return make_node == nullptr; }
  bool has_partitions() const { return engine.has_many_groups; }

  const char* name;
  // Writes the key, or reads it. Returns whether it has a value; nothing without an answer.
  std::optional<bool> (*access)(const Call&, const std::string& key, bool writes);
  std::optional<Bytes> (*back_up)(const Call&);
  std::unique_ptr<replica::Replica> (*make_node)(World&, replica::ReplicaOptions) = nullptr;
  Status (*restore)(World&, const replica::ReplicaOptions&, machine::Snapshot&) = nullptr;
  salvage::Engine engine = {};
  bool has_etcd_flags = false;
};

// REQUIRES: it is one of the five.
const StoreKind& kind_named(const std::string& name);

}  // namespace plumbline::procedures
