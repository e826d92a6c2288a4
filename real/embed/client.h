#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "real/embed/options.h"

// A store inside a program: the processes that embed a Client are the nodes of a hash ring, and
// keep copies of each other's pairs.
//
//   embed::Client client({.node = 1, .data = "data", .members = {{1, "a", "10.0.0.1:7100"}, ...}});
//   std::thread node([&] { client.start(); });
//   client.add_or_update("color", "blue");
namespace plumbline::embed {

enum class Outcome {
  kDone,
  kKeyNotFound,
  kNoQuorum,  // too few nodes have answered, or too many calls are open; nothing was changed
  kUnknown,   // the write may have taken effect, or may yet
  kStopped,   // the client does not run; nothing was changed
  kInvalid,   // an empty key, more than 4 KiB of key or 1 MiB of value, or a value of another type
};
const char* name_of(Outcome outcome);

template <class Value = std::string>
struct KVPair {
  std::string key;
  Value value = {};
  std::int64_t modified = 0;  // nanoseconds since 1970, near the clock of the writer
};

template <class Value = std::string>
struct GetResult {
  Outcome outcome = Outcome::kStopped;
  KVPair<Value> pair;  // when done
};

// One node of the ring. Its functions may be called from any thread, but not from its callbacks.
class Client {
 public:
  explicit Client(Options options);
  // REQUIRES: no call runs, not even start().
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // kInvalid if the constructor has rejected the options. Such a client is stopped.
  Status status() const;
  // Runs the node in this thread until stop() is called, and deregisters it (R-ring-2). Once.
  // Errors: a line for the operator; kCrashed when the node could not go on.
  Status start();
  void stop();

  // Each waits until the node is ready, and then for the answer.
  GetResult<> get(const std::string& key);
  Outcome add_or_update(const std::string& key, const std::string& value);
  Outcome remove(const std::string& key);
  // All zero when the client is stopped.
  Metrics metrics();
  // Begins the change in which a member leaves for good. Errors: a line for the operator.
  Status remove_member(std::uint32_t member);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

// The same pairs with values of a type. A Codec has
//   static std::string encode(const Value&);
//   static std::optional<Value> decode(const std::string&);
template <class Value, class Codec = Value>
class Typed {
 public:
  explicit Typed(Client& client) : client_(client) {}

  GetResult<Value> get(const std::string& key) {
    const GetResult<> found = client_.get(key);
    if (found.outcome != Outcome::kDone) return {found.outcome};
    std::optional<Value> value = Codec::decode(found.pair.value);
    if (!value) return {Outcome::kInvalid};
    return {Outcome::kDone, {key, std::move(*value), found.pair.modified}};
  }
  Outcome add_or_update(const std::string& key, const Value& value) {
    return client_.add_or_update(key, Codec::encode(value));
  }
  Outcome remove(const std::string& key) { return client_.remove(key); }

 private:
  Client& client_;
};

}  // namespace plumbline::embed
