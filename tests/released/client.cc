// Fills a store, or checks that it holds every value. The archives 496d5ff and mvcc-e128fd6 in
// testdata hold these keys and values, so key_of() and value_of() must not change.
//
//   released_client fill|check 1=127.0.0.1:8001 2=127.0.0.1:8002 ...

#include <cstdio>
#include <cstdlib>
#include <string>

#include "nodes/client/admin.h"
#include "nodes/client/kv_client.h"
#include "nodes/world/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"

namespace {

using namespace plumbline;

constexpr int kKeys = 200;

std::string key_of(int i) { return std::string("key\0", 4) + std::to_string(i); }

// Values of 0 to 1,990 bytes, with every byte value in them.
std::string value_of(int i) {
  std::string value(static_cast<std::size_t>(i % 200) * 10, '\0');
  for (std::size_t at = 0; at < value.size(); ++at) {
    value[at] = static_cast<char>(at * 31 + static_cast<std::size_t>(i));
  }
  return value;
}

void require(bool holds, const std::string& what) {
  if (holds) return;
  std::fprintf(stderr, "%s\n", what.c_str());
  std::exit(1);
}

class Session {
 public:
  Session(World& world, const client::Options& options) : world_(world), store_(world, options) {}

  void fill(Yield& yield) {
    for (int i = 0; i < kKeys; ++i) {
      require(ok(store_.put(yield, key_of(i), value_of(i), soon())), "put " + std::to_string(i));
    }
    require(ok(store_.append(yield, "list", "one,", soon())), "first append");
    require(ok(store_.append(yield, "list", "two,", soon())), "second append");
    require(ok(store_.put(yield, "gone", "x", soon())), "put gone");
    require(ok(store_.remove(yield, "gone", soon())), "remove gone");
    require(ok(store_.compare_and_swap(yield, "swapped", {}, "first", soon())), "create swapped");
    require(ok(store_.compare_and_swap(yield, "swapped", "first", "second", soon())), "swap");
  }

  void check(Yield& yield) {
    for (int i = 0; i < kKeys; ++i) expect(yield, key_of(i), value_of(i));
    expect(yield, "list", "one,two,");
    expect(yield, "gone", {});
    expect(yield, "swapped", "second");
    const client::Outcome refused =
        store_.compare_and_swap(yield, "swapped", "first", "third", soon());
    require(refused.fate == client::Fate::kFailed && refused.mismatch, "a wrong swap is refused");
    const client::Outcome stale =
        store_.get(yield, "swapped", soon(), client::Consistency::kSerializable);
    require(stale.fate == client::Fate::kOk, "a serializable read");
  }

 private:
  static bool ok(const client::Outcome& outcome) { return outcome.fate == client::Fate::kOk; }
  Instant soon() { return world_.clock.now() + seconds(30); }
  void expect(Yield& yield, const std::string& key, const std::optional<Bytes>& value) {
    const client::Outcome read = store_.get(yield, key, soon());
    require(read.fate == client::Fate::kOk && read.value == value, "value of " + key);
  }

  World& world_;
  client::KvClient store_;
};

void check_status(World& world, Yield& yield, const client::Options& options) {
  client::Admin admin(world, options);
  const auto status = admin.status(yield, options.servers.front(), world.clock.now() + seconds(30));
  require(status && status->members().voters_size() > 0, "status");
}

client::Options options_of(int argc, char** argv) {
  client::Options options;
  for (int i = 2; i < argc; ++i) {
    const std::string text = argv[i];
    const std::size_t equals = text.find('=');
    const auto address = parse_address(std::string_view(text).substr(equals + 1));
    require(address.ok(), text);
    const NodeId node(static_cast<std::uint32_t>(std::stoul(text.substr(0, equals))));
    options.servers.push_back({node, *address});
  }
  return options;
}

}  // namespace

int main(int argc, char** argv) {
  require(argc > 2, "usage: released_client fill|check NODE=HOST:PORT...");
  real::EventLoop loop;
  trace::NullSink silent;
  real::AsioWorldOptions settings;
  settings.self = NodeId(900);
  auto world = real::AsioWorld::open(loop, std::move(settings), silent);
  require(world.ok(), "no world");
  bool done = false;
  const client::Options options = options_of(argc, argv);
  (*world)->world().tasks.spawn("client", [&, &ports = (*world)->world()](Yield& yield) {
    Session session(ports, options);
    if (std::string(argv[1]) == "fill") {
      session.fill(yield);
    } else {
      session.check(yield);
    }
    check_status(ports, yield, options);
    done = true;
  });
  require(loop.run_until([&] { return done; }, seconds(100)), "not done after 100 s");
  (*world)->stop();
  std::printf("done\n");
}
