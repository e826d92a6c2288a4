// The functions of DistributedMemory that write.

#include <utility>

#include "real/sdk/handle.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"
#include "real/sdk/values.h"

namespace plum::kv {
namespace {

namespace sdk = plumbline::sdk;
using plumbline::client::KeyWrite;

template <class Call>
Result<> run_write(sdk::Handle& handle, const Call& call) noexcept {
  return sdk::catch_as(Outcome::kUnknown,
                       [&] { return sdk::result_of(handle.connection().run(call)); });
}

// `make` returns one KeyWrite or a vector of them. It runs on the event loop, so a signal handler
// that calls the client cannot interrupt its allocations.
template <class Make>
Result<> commit(sdk::Handle& handle, const Make& make) noexcept {
  return run_write(handle, [&](auto& space, auto& yield, auto deadline) {
    return space.write(yield, std::vector<KeyWrite>{make()}, deadline);
  });
}

std::optional<std::int64_t> count_of(std::optional<DistributedMemory::Ttl> ttl) {
  return ttl ? std::optional<std::int64_t>(ttl->count()) : std::nullopt;
}

}  // namespace

Result<> DistributedMemory::tryPut(const std::string& key, const std::string& value,
                                   std::optional<Ttl> ttl) noexcept {
  return commit(*handle_, [&] { return KeyWrite{key, sdk::encode_string(value), count_of(ttl)}; });
}

Result<> DistributedMemory::tryPutInt(const std::string& key, std::int64_t value) noexcept {
  return commit(*handle_, [&] { return KeyWrite{key, sdk::encode_int(value)}; });
}

Result<> DistributedMemory::tryPutDouble(const std::string& key, double value) noexcept {
  return commit(*handle_, [&] { return KeyWrite{key, sdk::encode_double(value)}; });
}

Result<> DistributedMemory::tryPutBool(const std::string& key, bool value) noexcept {
  return commit(*handle_, [&] { return KeyWrite{key, sdk::encode_bool(value)}; });
}

Result<> DistributedMemory::tryPutBytes(const std::string& key, const void* data,
                                        std::size_t size) noexcept {
  if (data == nullptr && size != 0) return {Outcome::kRefused, "data is nullptr"};
  return commit(*handle_, [&] { return KeyWrite{key, sdk::encode_bytes(data, size)}; });
}

Result<> DistributedMemory::tryPutJSON(const std::string& key, const std::string& text) noexcept {
  return sdk::catch_as(Outcome::kRefused, [&]() -> Result<> {
    if (plumbline::client::is_json(text)) return tryPut(key, text);
    return {Outcome::kRefused, "the text for " + key + " is not valid JSON"};
  });
}

Result<> DistributedMemory::tryPutArray(const std::string& key, const Array& value) noexcept {
  return sdk::catch_as(Outcome::kRefused, [&]() -> Result<> {
    if (const auto text = plumbline::client::array_to_json(value)) return tryPut(key, *text);
    return {Outcome::kRefused, "an element for " + key + " is not UTF-8"};
  });
}

Result<> DistributedMemory::tryPutBatch(const Map& values, const Array& removed) noexcept {
  return commit(*handle_, [&] {
    std::vector<KeyWrite> writes;
    writes.reserve(removed.size() + values.size());
    for (const std::string& key : removed) writes.push_back({key});
    for (const auto& [key, value] : values) writes.push_back({key, sdk::encode_string(value)});
    return writes;
  });
}

Result<> DistributedMemory::tryRemove(const std::string& key) noexcept {
  return commit(*handle_, [&] { return KeyWrite{key}; });
}

Result<> DistributedMemory::tryPutIfAbsent(const std::string& key, const std::string& value,
                                           std::optional<Ttl> ttl) noexcept {
  return commit(*handle_, [&] {
    return KeyWrite{key, sdk::encode_string(value), count_of(ttl), plumbline::Revision(0)};
  });
}

Result<> DistributedMemory::tryCompareAndSwap(const std::string& key, const std::string& expected,
                                              const std::string& value) noexcept {
  return run_write(*handle_, [&](auto& space, auto& yield, auto deadline) {
    KeyWrite write{.key = key, .value = sdk::encode_string(value), .if_text = expected};
    // The copy supplies the type. If it has another text than the expected one, it may lag.
    auto present = space.view().read(write.key).value;
    if (!present || present->text != expected) {
      if (auto refreshed = space.refresh(yield, deadline); !refreshed.ok()) return refreshed;
      present = space.view().read(write.key).value;
    }
    if (present) write.value = sdk::encode_like(*present, write.value->text);
    return space.write(yield, {std::move(write)}, deadline);
  });
}

Result<> DistributedMemory::tryCompareAndRemove(const std::string& key,
                                                const std::string& expected) noexcept {
  return commit(*handle_, [&] { return KeyWrite{.key = key, .if_text = expected}; });
}

Result<std::int64_t> DistributedMemory::tryIncrement(const std::string& key,
                                                     std::int64_t delta) noexcept {
  std::int64_t sum = 0;
  Result<> result = run_write(*handle_, [&](auto& space, auto& yield, auto deadline) {
    auto outcome = space.increment(yield, key, delta, deadline);
    if (outcome.value) sdk::decode(*outcome.value, sum);
    return outcome;
  });
  return {std::move(result), sum};
}

std::int64_t DistributedMemory::increment(const std::string& key, std::int64_t delta) {
  return sdk::value_or_throw(tryIncrement(key, delta));
}

bool DistributedMemory::put(const std::string& key, const std::string& value) {
  return tryPut(key, value).ok();
}
bool DistributedMemory::put(const std::string& key, const std::string& value, int ttlSeconds) {
  return tryPut(key, value, std::chrono::seconds(ttlSeconds)).ok();
}
bool DistributedMemory::putWithTTL(const std::string& key, const std::string& value, Ttl ttl) {
  return tryPut(key, value, ttl).ok();
}
bool DistributedMemory::putInt(const std::string& key, std::int64_t value) {
  return tryPutInt(key, value).ok();
}
bool DistributedMemory::putDouble(const std::string& key, double value) {
  return tryPutDouble(key, value).ok();
}
bool DistributedMemory::putBool(const std::string& key, bool value) {
  return tryPutBool(key, value).ok();
}
bool DistributedMemory::putBytes(const std::string& key, const void* data, std::size_t size) {
  return tryPutBytes(key, data, size).ok();
}
bool DistributedMemory::putBytes(const std::string& key, const Bytes& value) {
  return tryPutBytes(key, value.data(), value.size()).ok();
}
bool DistributedMemory::putJSON(const std::string& key, const std::string& text) {
  return tryPutJSON(key, text).ok();
}
bool DistributedMemory::putArray(const std::string& key, const Array& value) {
  return tryPutArray(key, value).ok();
}
bool DistributedMemory::putBatch(const Map& values, const Array& removed) {
  return tryPutBatch(values, removed).ok();
}
bool DistributedMemory::remove(const std::string& key) { return tryRemove(key).ok(); }
bool DistributedMemory::putIfAbsent(const std::string& key, const std::string& value,
                                    std::optional<Ttl> ttl) {
  return tryPutIfAbsent(key, value, ttl).ok();
}
bool DistributedMemory::compareAndSwap(const std::string& key, const std::string& expected,
                                       const std::string& value) {
  return tryCompareAndSwap(key, expected, value).ok();
}
bool DistributedMemory::compareAndRemove(const std::string& key, const std::string& expected) {
  return tryCompareAndRemove(key, expected).ok();
}

}  // namespace plum::kv
