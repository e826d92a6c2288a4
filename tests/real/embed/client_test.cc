#include "real/embed/client.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include "nodes/base/hash.h"
#include "nodes/base/parse_number.h"
#include "nodes/ring/node.h"
#include "nodes/world/address.h"
#include "real/asio/reserved_port.h"

namespace plumbline::embed {
namespace {

struct Running : Client {
  explicit Running(Options options) : Client(std::move(options)) {}
  ~Running() {
    stop();
    thread.join();
  }
  std::thread thread{[this] { EXPECT_TRUE(start().ok()); }};
};

class Embedded : public testing::Test {
 protected:
  Embedded() { EXPECT_NE(::mkdtemp(folder_.data()), nullptr); }
  ~Embedded() override { std::filesystem::remove_all(folder_); }

  Options options_of(std::uint32_t node, std::uint32_t members) const {
    Options options{
        .node = node, .data = folder_ + "/" + std::to_string(node), .listen = "127.0.0.1:0"};
    for (std::uint32_t n = 1; n <= members; ++n) {
      options.members.push_back({n, "n" + std::to_string(n), text_of(ports_[n - 1].address())});
    }
    options.revert_timeout = seconds(60);
    return options;
  }

  std::string folder_ = testing::TempDir() + "embed-XXXXXX";
  std::array<real::ReservedPort, 2> ports_;
};

struct Decimal {
  static std::string encode(int value) { return std::to_string(value); }
  static std::optional<int> decode(const std::string& text) { return parse_number<int>(text); }
};

// R-ring-3, R-ring-5
TEST_F(Embedded, TypedValuesOutliveTheClient) {
  {
    Running client(options_of(1, 1));
    EXPECT_EQ((Typed<int, Decimal>(client).add_or_update("n", 7)), Outcome::kDone);
    EXPECT_EQ(client.add_or_update("text", "seven"), Outcome::kDone);
    EXPECT_EQ(client.add_or_update("", "x"), Outcome::kInvalid);
    EXPECT_EQ(client.add_or_update("k", std::string((1 << 20) + 1, 'x')), Outcome::kInvalid);
    EXPECT_EQ(client.metrics().processor.writes, 2U);
    EXPECT_EQ(client.remove_member(1).error().code, Errc::kInvalid);
  }
  Running client(options_of(1, 1));
  Typed<int, Decimal> numbers(client);
  EXPECT_EQ(numbers.get("n").pair.value, 7);
  EXPECT_EQ(numbers.get("text").outcome, Outcome::kInvalid);
  EXPECT_EQ(numbers.remove("n"), Outcome::kDone);
  EXPECT_EQ(numbers.get("n").outcome, Outcome::kKeyNotFound);
}

// R-ring-4, R-ring-6, R-ring-10
TEST_F(Embedded, NodesInMemoryWithTheirOwnHashTalkByHttp) {
  const auto replaced = [&](std::uint32_t node) {
    Options options = options_of(node, 2);
    options.peers_by_http = true;
    options.listen = options.members[node - 1].address;
    options.api_key = "secret";
    options.make_storage = [](World&) { return ring::make_memory_storage(); };
    options.hash = [](BytesView text) {
      return hash_ring::Position{static_cast<std::int64_t>(hash_bytes(text))};
    };
    return options;
  };
  const std::string largest(1 << 20, 'x');
  Running first(replaced(1));
  {
    Running second(replaced(2));
    for (const char* key : {"a", "b"})
      EXPECT_EQ(second.add_or_update(key, largest), Outcome::kDone);
  }
  Running refilled(replaced(2));
  EXPECT_TRUE(refilled.get("a").pair.value == largest);
  EXPECT_GE(refilled.metrics().repaired, 2U);
  EXPECT_TRUE(std::filesystem::is_empty(folder_ + "/2/store"));
}

// R-ring-7
TEST_F(Embedded, ApplicationsControllerUsesTheProcessor) {
  struct Greeter final : Controller {
    Greeter(World& ports, std::promise<void>& greeted) : world(ports), done(greeted) {}
    Status start(ring::Node& node) override {
      world.tasks.spawn("greeter", [this, &node](Yield& yield) {
        node.processor().add_or_update(yield, "greeting", "hello");
        done.set_value();
      });
      return {};
    }
    World& world;
    std::promise<void>& done;
  };
  std::promise<void> greeted;
  const std::future<void> done = greeted.get_future();
  Options options = options_of(1, 1);
  options.make_controller = [&](World& world) { return std::make_unique<Greeter>(world, greeted); };
  Running client(options);
  done.wait();
  EXPECT_EQ(client.get("greeting").pair.value, "hello");
}

// R-ring-17
TEST_F(Embedded, InvalidOptionsAreRejectedAtConstruction) {
  const Options defaults;
  EXPECT_EQ(defaults.listen, "127.0.0.1:7000");
  EXPECT_EQ(defaults.copies, 3U);
  EXPECT_EQ(defaults.revert_timeout, seconds(10));
  EXPECT_EQ(defaults.tombstone_ttl, seconds(86'400));
  const std::pair<const char*, void (*)(Options&)> cases[] = {
      {"weight 0", [](Options& o) { o.members[1].weight = 0; }},
      {"weights add up", [](Options& o) { o.members[1].weight = UINT32_MAX; }},
      {"listed twice", [](Options& o) { o.members[1].name = "n1"; }},
      {"do not overlap", [](Options& o) { o.read_quorum = 1; }},
      {"merger", [](Options& o) { o.merger = nullptr; }},
      {"TTL", [](Options& o) { o.tombstone_ttl = {}; }},
      {"not among", [](Options& o) { o.node = 9; }},
      {"needs a discovery", [](Options& o) { o.replaces = 2; }},
      {"listen", [](Options& o) { o.listen = "7000"; }}};
  for (const auto& [words, spoil] : cases) {
    Options options = options_of(1, 2);
    spoil(options);
    Client client(options);
    ASSERT_NE(client.status().error().detail.find(words), std::string::npos) << words;
    EXPECT_EQ(client.get("k").outcome, Outcome::kStopped);
    EXPECT_FALSE(client.start().ok());
  }
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

TEST_F(Embedded, MembersFileIsReadAsPeopleSaveIt) {
  const auto read = [&](const std::string& text) {
    std::ofstream(folder_ + "/members") << text;
    return read_members(folder_ + "/members");
  };
  const std::vector<Member> members = *read("\xef\xbb\xbf# all\r\n1=a:1\r\n\r\n 2=b:1\tbig 3 # x");
  ASSERT_EQ(members.size(), 2U);
  EXPECT_EQ(members[0].name + members[0].address + members[1].name, "n1a:1big");
  EXPECT_EQ(members[1].weight, 3U);
  EXPECT_NE(read("1=a:1\n2=b:1 big heavy").error().detail.find("members:2"), std::string::npos);
  EXPECT_NE(read("\xff\xfe#").error().detail.find("UTF-16"), std::string::npos);
  EXPECT_FALSE(read_members(folder_).ok());
}

}  // namespace
}  // namespace plumbline::embed
