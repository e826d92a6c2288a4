// The functions of DistributedMemory that read.

#include <algorithm>
#include <utility>

#include "real/sdk/handle.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"
#include "real/sdk/values.h"

namespace plum::kv {
namespace {

namespace sdk = plumbline::sdk;
namespace cache = plumbline::cache;

template <class Value>
Result<Value> decoded(const std::string& key, const std::optional<cache::Value>& value,
                      plumbline::Revision revision) {
  Result<Value> result;
  result.revision = revision.value;
  if (!value) {
    result.outcome = Outcome::kAbsent;
    result.message = "there is no key " + key;
  } else if (!sdk::decode(*value, result.value)) {
    result.outcome = Outcome::kWrongType;
    result.message = "the " + value->type + " in " + key + " cannot be read as the requested type";
  }
  return result;
}

template <class Value>
Result<Value> read_key(sdk::Handle& handle, const std::string& key) {
  sdk::Connection& connection = handle.connection();
  if (const auto view = connection.view(); view->loaded()) {
    const cache::Change* const known = view->find(key);
    if (known != nullptr) return decoded<Value>(key, known->value, known->revision);
  }
  const auto outcome = connection.run([&](auto& space, auto& yield, auto deadline) {
    // If a signal handler calls exit(), the key may be destroyed while this call waits.
    return space.get(yield, std::string(key), deadline);
  });
  if (!outcome.ok()) return {sdk::result_of(outcome)};
  return decoded<Value>(key, outcome.value, outcome.revision);
}

template <class Value>
Result<Value> try_read(sdk::Handle& handle, const std::string& key) noexcept {
  return sdk::catch_as(Outcome::kUnreachable, [&] { return read_key<Value>(handle, key); });
}

// Without a copy nothing is known of the key, and a default would report it as absent.
bool was_found(sdk::Handle& handle, const Result<>& result) {
  if (!result.ok() && !handle.connection().view()->loaded()) throw Error(result);
  return result.ok();
}

template <class Value>
Value read_or(sdk::Handle& handle, const std::string& key, const Value& otherwise) {
  Result<Value> result = read_key<Value>(handle, key);
  if (was_found(handle, result)) return std::move(result.value);
  return otherwise;
}

Result<DistributedMemory::Map> read_all(const cache::View& view) {
  Result<DistributedMemory::Map> all;
  all.revision = view.revision().value;
  for (cache::Change& entry : view.read_all()) {
    if (!entry.value) continue;
    all.value.emplace_hint(all.value.end(), std::move(entry.key), std::move(entry.value->text));
  }
  return all;
}

}  // namespace

std::string DistributedMemory::get(const std::string& key, const std::string& otherwise) {
  // Every value can be read as text, so this needs no Result.
  if (const auto view = handle_->connection().view(); view->loaded()) {
    const cache::Change* const known = view->find(key);
    if (known != nullptr && known->value) return known->value->text;
  }
  return read_or(*handle_, key, otherwise);
}
Result<std::string> DistributedMemory::tryGet(const std::string& key) noexcept {
  return try_read<std::string>(*handle_, key);
}

std::int64_t DistributedMemory::getInt(const std::string& key, std::int64_t otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<std::int64_t> DistributedMemory::tryGetInt(const std::string& key) noexcept {
  return try_read<std::int64_t>(*handle_, key);
}

double DistributedMemory::getDouble(const std::string& key, double otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<double> DistributedMemory::tryGetDouble(const std::string& key) noexcept {
  return try_read<double>(*handle_, key);
}

bool DistributedMemory::getBool(const std::string& key, bool otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<bool> DistributedMemory::tryGetBool(const std::string& key) noexcept {
  return try_read<bool>(*handle_, key);
}

DistributedMemory::Bytes DistributedMemory::getBytes(const std::string& key,
                                                     const Bytes& otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<DistributedMemory::Bytes> DistributedMemory::tryGetBytes(const std::string& key) noexcept {
  return try_read<Bytes>(*handle_, key);
}

Json DistributedMemory::getJSON(const std::string& key, const Json& otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<Json> DistributedMemory::tryGetJSON(const std::string& key) noexcept {
  return try_read<Json>(*handle_, key);
}

DistributedMemory::Array DistributedMemory::getArray(const std::string& key,
                                                     const Array& otherwise) {
  return read_or(*handle_, key, otherwise);
}
Result<DistributedMemory::Array> DistributedMemory::tryGetArray(const std::string& key) noexcept {
  return try_read<Array>(*handle_, key);
}

bool DistributedMemory::getBytes(const std::string& key, void* buffer, std::size_t& size) {
  const Result<Bytes> result = read_key<Bytes>(*handle_, key);
  const bool fits = was_found(*handle_, result) && result.value.size() <= size;
  size = result.value.size();
  if (fits) std::copy(result.value.begin(), result.value.end(), static_cast<std::uint8_t*>(buffer));
  return fits;
}

bool DistributedMemory::exists(const std::string& key) {
  return was_found(*handle_, read_key<sdk::AnyValue>(*handle_, key));
}

Result<> DistributedMemory::tryExists(const std::string& key) noexcept {
  return try_read<sdk::AnyValue>(*handle_, key);
}

DistributedMemory::Map DistributedMemory::getAll() { return sdk::value_or_throw(tryGetAll()); }

Result<DistributedMemory::Map> DistributedMemory::tryGetAll() noexcept {
  return sdk::catch_as(Outcome::kUnreachable, [&]() -> Result<Map> {
    sdk::Connection& connection = handle_->connection();
    for (;;) {
      if (const auto view = connection.view(); view->loaded()) return read_all(*view);
      const auto loaded = connection.run([](auto& space, auto& yield, auto deadline) {
        return space.wait_until_loaded(yield, deadline);
      });
      if (!loaded.ok()) return {sdk::result_of(loaded)};
    }
  });
}

bool DistributedMemory::refresh() { return tryRefresh().ok(); }

Result<> DistributedMemory::tryRefresh() noexcept {
  return sdk::catch_as(Outcome::kUnreachable, [&] {
    return sdk::result_of(handle_->connection().run(
        [](auto& space, auto& yield, auto deadline) { return space.refresh(yield, deadline); }));
  });
}

}  // namespace plum::kv
