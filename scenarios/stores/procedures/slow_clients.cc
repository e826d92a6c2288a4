#include "scenarios/stores/procedures/slow_clients.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "network/http2/client.h"
#include "scenarios/stores/procedures/advisee.h"
#include "scenarios/stores/procedures/mvcc_calls.h"
#include "scenarios/stores/procedures/values.h"

namespace plumbline::procedures {
namespace {

const trace::Probe kServedBesideReaders{"procedures.served_beside_slow_readers",
                                        trace::Probe::Need::kOptional};

// The manual has no wait for memory that the readers do not use, and ends a reader that is in the
// way after 4 s.
constexpr Duration kServedBesideWithin = seconds(3);
constexpr Duration kSpaceReturnsWithin = seconds(20);
constexpr std::size_t kPacedBytes = 2048;
constexpr std::uint64_t kFirstDataBytes = 600'000;
constexpr std::int64_t kLargeValueBytes = 70'000;  // too large for the reserve of small responses

// A world whose connections are read slowly.
class PacedWorld final : private Streams {
 public:
  explicit PacedWorld(World& plain)
      : world{plain.self, plain.incarnation, plain.clock,  plain.tasks,   plain.transport,
              *this,      plain.disk,        plain.random, plain.workers, plain.trace},
        plain_(plain.streams) {}

  World world;
  Duration pause = {};  // before each read
  // After so many bytes, a connection is no longer read.
  std::uint64_t stalls_after = UINT64_MAX;
  std::size_t readers = 0;  // that run

 private:
  class PacedStream final : public Stream {
   public:
    PacedStream(PacedWorld& pace, std::unique_ptr<Stream> inner)
        : pace_(pace), inner_(std::move(inner)) {}

    Result<std::size_t> read(Yield& yield, std::span<char> into) override {
      World& world = pace_.world;
      while (received_ >= pace_.stalls_after)
        world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      if (pace_.pause > Duration()) {
        world.tasks.sleep_until(yield, world.clock.now() + pace_.pause);
        into = into.first(std::min(into.size(), kPacedBytes));
      }
      Result<std::size_t> size = inner_->read(yield, into);
      if (size) received_ += *size;
      return size;
    }
    Status write(Yield& yield, BytesView bytes) override { return inner_->write(yield, bytes); }
    void finish_writing() override { inner_->finish_writing(); }
    void reset() override { inner_->reset(); }

   private:
    PacedWorld& pace_;
    const std::unique_ptr<Stream> inner_;
    std::uint64_t received_ = 0;
  };

  Result<std::unique_ptr<Listener>> listen(const Address& address) override {
    return plain_.listen(address);
  }
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override {
    Result<std::unique_ptr<Stream>> stream = plain_.connect(yield, address);
    if (stream) *stream = std::make_unique<PacedStream>(*this, std::move(*stream));
    return stream;
  }

  Streams& plain_;
};

enum class LongRead : std::uint8_t { kBackup, kAllKeys, kAllKeysSorted };

// Stores without a long list of keys send their backup.
void read_long(const StoreKind& kind, const Call& call, LongRead what) {
  const std::string_view store = kind.name;
  if (store == "controller" && what != LongRead::kBackup) {
    http1::ask(call.yield, call.world, call.server, {"GET", "/v1/kv/app"}, call.deadline);
    return;
  }
  if (store != "mvcc") {
    kind.back_up(call);
    return;
  }
  // A RangeRequest: `key` is "k", `range_end` is "l", and `sort_order` may be DESCEND.
  const Bytes range =
      Bytes("\x0a\x01k\x12\x01l") + (what == LongRead::kAllKeysSorted ? "\x28\x02" : "");
  const bool is_backup = what == LongRead::kBackup;
  http2::Client client(call.world, call.server);
  http2::ClientCall open = client.begin(
      call.yield, is_backup ? "/etcdserverpb.Maintenance/Snapshot" : "/etcdserverpb.KV/Range",
      {.deadline = call.deadline});
  open.write(call.yield, is_backup ? Bytes() : range);
  open.finish_writing();
  while (open.read(call.yield)) continue;
}

class SlowClients {
 public:
  SlowClients(Yield& yield, const scenarios::ClientContext& context, Console& console,
              PacedWorld& paced)
      : yield_(yield), context_(context), console_(console), paced_(paced) {}

  void run() {
    for (const Machine& one : site_.machines) site_.simulation.set_disk_capacity(one.id, capacity_);
    const auto nodes = static_cast<std::size_t>(context_.scenario.cluster.nodes.low);
    hands_.deploy(draw(3) == 0 ? nodes : 1, false);
    if (!Advisee(console_, hands_).settle()) return;
    const KeyChange large{"large", make_noise(0, kLargeValueBytes)};
    expect("it takes no write", [&] { return change(large); });
    fill(kFirstDataBytes);
    read_beside_crowd();
    finish_reading();
    free_space_beside_reader();
    finish_reading();
  }

 private:
  std::size_t draw(std::size_t below) {
    return context_.random.below(Key("slow_clients.draw").with(draws_++), below);
  }
  const Machine& any_machine() { return *site_.in_service()[draw(site_.in_service().size())]; }
  Call call(const Machine& at, Duration time = seconds(1)) const {
    return {yield_, context_.world, at.clients, context_.world.clock.now() + time};
  }
  bool change(const KeyChange& one) {
    return std::ranges::any_of(site_.in_service(), [&](const Machine* at) {
      return change_key(site_.kind, call(*at), one);
    });
  }
  void expect(const std::string& otherwise, const std::function<bool()>& holds) {
    // A full node of a ring rewrites about one table a second, whatever its clients do.
    const std::uint64_t tables = site_.kind.is_ring() ? capacity_ / kSmallEngine.table_bytes : 0;
    const Duration time = kSpaceReturnsWithin + seconds(static_cast<std::int64_t>(tables));
    if (!console_.holds_within(time, holds) && !console_.judge.has_objected()) object(otherwise);
  }
  void object(const std::string& what) {
    console_.judge.object("others-are-served", "the store does not serve while " +
                                                   std::to_string(begun_) +
                                                   " clients read slowly: " + what);
  }

  // The keys fall into all partitions.
  static std::string key_of(std::uint64_t n) {
    return "k" + std::to_string(n % 10) + "-slow" + std::to_string(n);
  }
  bool write_next() { return change({key_of(written_), make_noise(written_, value_bytes_)}); }
  // Until the store has so many bytes, or refuses.
  void fill(std::uint64_t bytes) {
    while (written_ * value_bytes_ < bytes &&
           console_.holds_within(seconds(3), [this] { return write_next(); }))
      ++written_;
  }

  void begin_reading(const Machine& at, LongRead what) {
    ++paced_.readers;
    ++begun_;
    context_.world.tasks.spawn("read slowly", [&paced = paced_, &kind = site_.kind,
                                               server = at.clients, what](Yield& yield) {
      read_long(kind, {yield, paced.world, server, paced.world.clock.now() + seconds(600)}, what);
      --paced.readers;
    });
  }
  void finish_reading() {
    paced_.pause = {};
    paced_.stalls_after = UINT64_MAX;
    expect("they get no end of their responses", [this] { return paced_.readers == 0; });
    begun_ = 0;
  }

  // What the readers have on its way fits into the scenario's budget.
  void read_beside_crowd() {
    const Machine& at = any_machine();
    paced_.pause = milliseconds(static_cast<std::int64_t>(60 + draw(60)));
    const std::size_t kinds = 1 + draw(3);
    for (std::size_t left = 4 + draw(25); left > 0; --left) {
      begin_reading(at, static_cast<LongRead>((1 + draw(kinds)) % 3));
      console_.sleep(milliseconds(static_cast<std::int64_t>(draw(100))));
    }
    for (int round = 0; round < 3 && !console_.judge.has_objected(); ++round) {
      console_.sleep(seconds(1));
      if (!site_.kind.access(call(at, kServedBesideWithin), "large", /*writes=*/false))
        object(at.clients.host + " has not answered a read of 70 kB in 3 s");
    }
    if (paced_.readers > 0) site_.simulation.trace().reached(kServedBesideReaders);
  }

  void free_space_beside_reader() {
    fill(draw(2) == 0 ? capacity_ / 2 : 2 * capacity_);
    if (draw(2) == 0) {
      paced_.pause = milliseconds(400);
    } else {
      paced_.stalls_after = 1 + draw(30'000);
    }
    begin_reading(any_machine(), draw(3) == 0 ? LongRead::kAllKeys : LongRead::kBackup);
    console_.sleep(seconds(1));
    fill(2 * capacity_);
    for (std::uint64_t n = 0; n <= written_; ++n)
      expect("it refuses to delete " + key_of(n), [&] { return change({key_of(n)}); });
    for (const Machine* const one : site_.in_service()) {
      if (std::string_view(site_.kind.name) == "mvcc")
        expect(one->clients.host + " cannot defragment",
               [&] { return compact_and_defragment(call(*one)); });
      expect(one->clients.host + " stays full", [&] {
        console_.rebuild_full_laggard();
        return has_disk_space(call(*one));
      });
    }
    // The space of the deleted keys is free again.
    for (std::uint64_t left = std::exchange(written_, 0) / 4; left > 0; --left, ++written_)
      expect("it refuses writes, although it is almost empty", [this] { return write_next(); });
  }

  Yield& yield_;
  const scenarios::ClientContext& context_;
  Console& console_;
  PacedWorld& paced_;
  Site& site_ = console_.site;
  Hands hands_{console_, [this](std::size_t below) { return draw(below); }};
  const std::uint64_t capacity_ = context_.scenario.disk.capacity_kib.low << 10;
  const std::int64_t value_bytes_ = context_.slot.spec.value_bytes.low;
  std::uint64_t draws_ = 0;
  std::uint64_t written_ = 0;
  std::size_t begun_ = 0;  // slow reads
};

}  // namespace

void serve_beside_slow_clients(Yield& yield, const scenarios::ClientContext& context,
                               Console& console, std::shared_ptr<void>& kept) {
  if (context.scenario.disk.capacity_kib.low == 0 || context.slot.spec.value_bytes.low == 0)
    return context.recorder.object("workload-can-run",
                                   "this workload needs disk.capacity_kib and value_bytes");
  const auto paced = std::make_shared<PacedWorld>(context.world);
  kept = paced;
  SlowClients(yield, context, console, *paced).run();
}

}  // namespace plumbline::procedures
