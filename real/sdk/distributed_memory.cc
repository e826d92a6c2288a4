// The life of a DistributedMemory, and its callbacks.

#include <algorithm>
#include <utility>

#include "real/sdk/handle.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plum::kv {
namespace {

namespace sdk = plumbline::sdk;
using Subscription = DistributedMemory::Subscription;

constexpr plumbline::Duration kFirstCopyWait = plumbline::seconds(3);

Result<> wait_for_first_copy(sdk::Connection& connection) {
  const plumbline::Duration timeout = connection.settings().timeout;
  return sdk::result_of(connection.run([&](auto& space, auto& yield, auto deadline) {
    return space.wait_until_loaded(yield, std::min(deadline, deadline - timeout + kFirstCopyWait));
  }));
}

}  // namespace

DistributedMemory::DistributedMemory(const std::string& name, const Options& options,
                                     const Tls& tls)
    : handle_(std::make_unique<sdk::Handle>(sdk::read_settings(name, options, tls))) {}

DistributedMemory::~DistributedMemory() = default;

std::shared_ptr<DistributedMemory> DistributedMemory::create(const std::string& name,
                                                             const Options& options) {
  return create(name, options, Tls());
}

std::shared_ptr<DistributedMemory> DistributedMemory::create(const std::string& name,
                                                             const Options& options,
                                                             const Tls& tls) {
  std::shared_ptr<DistributedMemory> memory(new DistributedMemory(name, options, tls));
  wait_for_first_copy(memory->handle_->connection());
  return memory;
}

std::shared_ptr<DistributedMemory> DistributedMemory::create(const std::string& name,
                                                             const std::string& url) {
  return create(name, Options{.url = url});
}

Result<std::shared_ptr<DistributedMemory>> DistributedMemory::tryCreate(
    const std::string& name, const Options& options) noexcept {
  return tryCreate(name, options, Tls());
}

Result<std::shared_ptr<DistributedMemory>> DistributedMemory::tryCreate(const std::string& name,
                                                                        const Options& options,
                                                                        const Tls& tls) noexcept {
  return sdk::catch_as(Outcome::kRefused, [&]() -> Result<std::shared_ptr<DistributedMemory>> {
    // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): catch_as() handles it
    const std::shared_ptr<DistributedMemory> memory(new DistributedMemory(name, options, tls));
    return {wait_for_first_copy(memory->handle_->connection()), memory};
  });
}

std::string DistributedMemory::getNamespace() const {
  return handle_->connection().settings().name;
}

Subscription DistributedMemory::subscribe(OnChange callback) {
  return handle_->connection().subscribe(std::move(callback));
}

Subscription DistributedMemory::subscribe(OnTexts keyAndValue) {
  return subscribe([callback = std::move(keyAndValue)](const Change& change) {
    callback(change.key, change.value.value_or(""));
  });
}

Subscription DistributedMemory::watch(const std::string& key, OnChange callback) {
  return subscribe([key, callback = std::move(callback)](const Change& change) {
    if (change.key == key) callback(change);
  });
}

Subscription DistributedMemory::watch(const std::string& key, OnTexts oldAndNewValue) {
  return watch(key, [callback = std::move(oldAndNewValue)](const Change& change) {
    callback(change.previous.value_or(""), change.value.value_or(""));
  });
}

void DistributedMemory::unsubscribe(Subscription subscription) {
  handle_->connection().unsubscribe(subscription);
}

Result<Subscription> DistributedMemory::trySubscribe(OnChange callback) noexcept {
  return sdk::catch_as(Outcome::kRefused,
                       [&] { return Result<Subscription>{{}, subscribe(std::move(callback))}; });
}

Result<Subscription> DistributedMemory::tryWatch(const std::string& key,
                                                 OnChange callback) noexcept {
  return sdk::catch_as(Outcome::kRefused,
                       [&] { return Result<Subscription>{{}, watch(key, std::move(callback))}; });
}

}  // namespace plum::kv
