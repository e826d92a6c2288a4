#pragma once

#include <cstdint>
#include <functional>

#include "nodes/base/bytes.h"
#include "tests/bench/measure.h"

namespace plumbline::bench {

inline constexpr char kPut[] = "/etcdserverpb.KV/Put";
inline constexpr char kTxn[] = "/etcdserverpb.KV/Txn";
inline constexpr char kRange[] = "/etcdserverpb.KV/Range";
inline constexpr char kCompact[] = "/etcdserverpb.KV/Compact";
inline constexpr char kWatch[] = "/etcdserverpb.Watch/Watch";
inline constexpr char kStatus[] = "/etcdserverpb.Maintenance/Status";

// Makes a gRPC call until it succeeds, and returns the response.
using EtcdCall = std::function<Bytes(const char* method, const Bytes& request)>;
using EtcdOperation = std::function<void(const EtcdCall&, std::uint64_t number)>;

template <class Message>
Message parsed(const Bytes& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) give_up("a response is no " + message.GetTypeName());
  return message;
}

}  // namespace plumbline::bench
