#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace plumbline::sdk {
class Handle;
}

namespace plum::kv {

// How a call has ended. Only with kOk and kUnknown may it have changed something.
enum class Outcome {
  kOk,
  kAbsent,       // the controller has confirmed that the key does not exist
  kWrongType,    // the value cannot be read as the requested type
  kConflict,     // the condition of a write does not hold
  kRefused,      // wrong input, a missing right, or a full disk
  kUnreachable,  // no member has executed the request in time
  kUnknown,      // the write may have taken effect, or may yet
};

template <class Value = void>
struct Result;

template <>
struct Result<void> {
  Outcome outcome = Outcome::kOk;
  std::string message;         // what went wrong, for people
  std::uint64_t revision = 0;  // of the write, or of the value that was read

  bool ok() const { return outcome == Outcome::kOk; }
};

template <class Value>
struct Result : Result<void> {
  Value value{};
};

class [[gnu::visibility("default")]] Error : public std::runtime_error {
 public:
  explicit Error(const Result<>& result)
      : std::runtime_error(result.message), outcome_(result.outcome) {}
  Outcome outcome() const { return outcome_; }

 private:
  Outcome outcome_;
};

// Valid JSON. It converts to nlohmann::json in programs that use that library.
struct Json {
  std::string text = "null";

  template <class Parsed>
  friend void to_json(Parsed& parsed, const Json& value) {
    parsed = Parsed::parse(value.text);
  }
};

struct Change {
  std::string key;
  std::optional<std::string> value;     // none: the key was deleted, or has expired
  std::optional<std::string> previous;  // none: the key was absent
  std::string type;                     // "string", "int", "double", "bool", "bytes" or "deleted"
  std::uint64_t revision = 0;
};

// A text that is empty here is taken from the environment variable in its comment.
struct Options {
  // CONTROLLER_BASE: URLs of members, separated by commas. The default is http://127.0.0.1:8080.
  std::string url;
  std::string token;     // PLUM_KV_TOKEN
  std::string syncMode;  // PLUM_KV_SYNC_MODE: "sse" (the default), "polling" or "disabled"
  std::chrono::milliseconds timeout = std::chrono::seconds(5);  // of a call with all its attempts
};

// PEM files for URLs with https://. An empty name is taken from the variable in its comment.
struct Tls {
  std::string caFile;    // PLUM_KV_CACERT: the trusted authorities; by default those of the system
  std::string certFile;  // PLUM_KV_CERT: the certificate of this client, if the server needs one
  std::string keyFile;   // PLUM_KV_KEY: its private key
};

// One namespace of the controller. Every process that opens it has a copy of all its keys, which an
// event stream keeps up to date. Reads take the copy, writes go to the controller.
//
//   auto dm = DistributedMemory::create("app-config");
//   dm->putInt("worker.max", 10);
//   const std::int64_t workers = dm->getInt("worker.max", 1);
//
// Any thread may call any function at any time, also from a callback. Each function has a second
// form, further down, that returns a Result and never throws.
class [[gnu::visibility("default")]] DistributedMemory {
 public:
  using Bytes = std::vector<std::uint8_t>;
  using Array = std::vector<std::string>;
  using Map = std::map<std::string, std::string>;
  using Ttl = std::chrono::milliseconds;
  using Subscription = std::uint64_t;
  using OnChange = std::function<void(const Change&)>;
  using OnTexts = std::function<void(const std::string&, const std::string&)>;

  // Waits up to 3 s for the first copy, and then goes on loading it in the background. Throws
  // std::invalid_argument for a wrong name or option.
  static std::shared_ptr<DistributedMemory> create(const std::string& name,
                                                   const Options& options = {});
  static std::shared_ptr<DistributedMemory> create(const std::string& name, const std::string& url);
  static std::shared_ptr<DistributedMemory> create(const std::string& name, const Options& options,
                                                   const Tls& tls);
  // Waits for a callback that runs in another thread. None runs afterwards.
  ~DistributedMemory();
  DistributedMemory(const DistributedMemory&) = delete;
  DistributedMemory& operator=(const DistributedMemory&) = delete;

  // The name that was given to create().
  std::string getNamespace() const;

  // -- Writes. True: the change is durable. False is any other Outcome, also kUnknown.

  bool put(const std::string& key, const std::string& value);
  bool put(const std::string& key, const std::string& value, int ttlSeconds);
  bool putWithTTL(const std::string& key, const std::string& value, Ttl ttl);
  bool putString(const std::string& key, const std::string& value) { return put(key, value); }
  bool putInt(const std::string& key, std::int64_t value);
  bool putDouble(const std::string& key, double value);
  bool putBool(const std::string& key, bool value);
  bool putBytes(const std::string& key, const void* data, std::size_t size);
  bool putBytes(const std::string& key, const Bytes& value);
  bool putJSON(const std::string& key, const std::string& text);
  bool putArray(const std::string& key, const Array& value);
  // One commit, which deletes `removed` and then stores `values`.
  bool putBatch(const Map& values, const Array& removed = {});
  // True also if the key was absent.
  bool remove(const std::string& key);

  bool putIfAbsent(const std::string& key, const std::string& value, std::optional<Ttl> ttl = {});
  // Compares the text that get() returns. The key keeps its type if `value` is one of that type.
  bool compareAndSwap(const std::string& key, const std::string& expected,
                      const std::string& value);
  bool compareAndRemove(const std::string& key, const std::string& expected);
  // Returns the sum. An absent key counts as 0. Throws Error for any Outcome but kOk.
  std::int64_t increment(const std::string& key, std::int64_t delta = 1);

  // -- Reads. They return `otherwise` if the key is absent or cannot be read as that type. If the
  // controller does not answer, the copy decides. They throw Error if there is no copy, because it
  // could never be loaded or the token has lost its right.

  // Values of the type bytes are Base64 here, in getAll() and in callbacks.
  std::string get(const std::string& key, const std::string& otherwise = "");
  std::int64_t getInt(const std::string& key, std::int64_t otherwise = 0);
  double getDouble(const std::string& key, double otherwise = 0);
  bool getBool(const std::string& key, bool otherwise = false);
  Bytes getBytes(const std::string& key, const Bytes& otherwise = {});
  // `size` is that of the buffer, and becomes that of the value. False: the buffer is too small, or
  // the key is absent and `size` is 0.
  bool getBytes(const std::string& key, void* buffer, std::size_t& size);
  Json getJSON(const std::string& key, const Json& otherwise = {});
  Array getArray(const std::string& key, const Array& otherwise = {});
  bool exists(const std::string& key);
  Map getAll();
  // True: the copy has all changes that were committed before this call.
  bool refresh();

  // -- Callbacks. One thread of this object calls them after each later change, in the order of the
  // changes. The forms with two texts show an absent key as an empty value.

  Subscription subscribe(OnChange callback);
  Subscription subscribe(OnTexts keyAndValue);
  Subscription watch(const std::string& key, OnChange callback);
  Subscription watch(const std::string& key, OnTexts oldAndNewValue);
  // Waits for a callback that runs in another thread. This one does not run afterwards.
  void unsubscribe(Subscription subscription);

  // -- The same with a Result.

  // Unless a name or option is wrong, the value is an object even if it has no copy yet.
  static Result<std::shared_ptr<DistributedMemory>> tryCreate(const std::string& name,
                                                              const Options& options = {}) noexcept;
  static Result<std::shared_ptr<DistributedMemory>> tryCreate(const std::string& name,
                                                              const Options& options,
                                                              const Tls& tls) noexcept;
  Result<> tryPut(const std::string& key, const std::string& value,
                  std::optional<Ttl> ttl = {}) noexcept;
  Result<> tryPutInt(const std::string& key, std::int64_t value) noexcept;
  Result<> tryPutDouble(const std::string& key, double value) noexcept;
  Result<> tryPutBool(const std::string& key, bool value) noexcept;
  Result<> tryPutBytes(const std::string& key, const void* data, std::size_t size) noexcept;
  Result<> tryPutJSON(const std::string& key, const std::string& text) noexcept;
  Result<> tryPutArray(const std::string& key, const Array& value) noexcept;
  Result<> tryPutBatch(const Map& values, const Array& removed = {}) noexcept;
  Result<> tryRemove(const std::string& key) noexcept;
  // If the key is a lock, the revision is its fencing token.
  Result<> tryPutIfAbsent(const std::string& key, const std::string& value,
                          std::optional<Ttl> ttl = {}) noexcept;
  Result<> tryCompareAndSwap(const std::string& key, const std::string& expected,
                             const std::string& value) noexcept;
  Result<> tryCompareAndRemove(const std::string& key, const std::string& expected) noexcept;
  Result<std::int64_t> tryIncrement(const std::string& key, std::int64_t delta = 1) noexcept;

  Result<std::string> tryGet(const std::string& key) noexcept;
  Result<std::int64_t> tryGetInt(const std::string& key) noexcept;
  Result<double> tryGetDouble(const std::string& key) noexcept;
  Result<bool> tryGetBool(const std::string& key) noexcept;
  Result<Bytes> tryGetBytes(const std::string& key) noexcept;
  Result<Json> tryGetJSON(const std::string& key) noexcept;
  Result<Array> tryGetArray(const std::string& key) noexcept;
  // kOk or kAbsent, unless the call fails.
  Result<> tryExists(const std::string& key) noexcept;
  Result<Map> tryGetAll() noexcept;
  Result<> tryRefresh() noexcept;

  Result<Subscription> trySubscribe(OnChange callback) noexcept;
  Result<Subscription> tryWatch(const std::string& key, OnChange callback) noexcept;

 private:
  DistributedMemory(const std::string& name, const Options& options, const Tls& tls);
  std::unique_ptr<plumbline::sdk::Handle> handle_;
};

}  // namespace plum::kv
