#include <array>

#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/typed_number.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

// The number that is written decides its TTL.
constexpr std::array<std::int64_t, 7> kTtlsMs = {300, 0, 50, 4'000, 700, 0, 1'500};

// R-plum-55
class TtlClient final : public ControllerLoop {
 public:
  explicit TtlClient(ClientContext context) : ControllerLoop(context, "expiring-key-value") {}

 private:
  static std::int64_t ttl_ms_of(std::int64_t number) {
    return kTtlsMs[static_cast<std::size_t>(number) % kTtlsMs.size()];
  }
  static Values with_ttl(const Value& number) {
    return Values(1, number.is_nil() ? number : Values{number, ttl_ms_of(number.number())});
  }

  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    if (draw_read(n)) return read_back(yield, key);
    put(yield, key, unique_value(n));
  }

  void put(Yield& yield, const std::string& key, std::int64_t number) {
    client::KeyWrite write{key, encode_number(number)};
    if (ttl_ms_of(number) != 0) write.ttl_ms = ttl_ms_of(number);
    const std::size_t index = invoked(Function::kWrite, key, with_ttl(number));
    answered(index, space_.write(yield, {write}, deadline()));
  }

  void read_cache(const std::string& key) {
    const cache::Change seen = space_.view().read(key);
    observe(Function::kRead, key, with_ttl(decode_number(seen.value)), seen.revision, cache_name());
  }

  void read_back(Yield& yield, const std::string& key) override {
    read_cache(key);
    http_.record(yield, Function::kRead, key, {}, key_request("GET", space_name(), key),
                 [](const http1::Reply& reply) { return with_ttl(number_in(reply)[0]); });
  }

  // Under a steady leader, a key ends on time. Its expiry reaches the caches without a read.
  void end(Yield& yield) override {
    const std::string read = key_name(context_.slot.id) + ".read";
    const std::string unread = key_name(context_.slot.id) + ".unread";
    sleep(yield, seconds(4));
    put(yield, read, 0);
    sleep(yield, milliseconds(ttl_ms_of(0) * 3 / 2));
    read_back(yield, read);
    put(yield, unread, 0);
    sleep(yield, milliseconds(ttl_ms_of(0)));
    wait_for_caches(yield);
    read_cache(unread);
    for (const std::string& key : all_keys()) read_back(yield, key);
  }

  client::CachedNamespace space_{context_.world, namespace_options()};
};

}  // namespace

std::unique_ptr<Node> make_ttl_client(ClientContext context) {
  return std::make_unique<TtlClient>(context);
}

}  // namespace plumbline::scenarios
