// sdk_test.py runs this program, with a controller in CONTROLLER_BASE and PLUM_KV_TOKEN.

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <iostream>
#include <limits>
#include <plumkv/DistributedMemory.hpp>
#include <thread>

namespace plum::kv {
namespace {

using namespace std::chrono_literals;
using Memory = std::shared_ptr<DistributedMemory>;

// Asks sdk_test.py to do something to the controller.
void controller(const char* command) {
  std::cout << "controller: " << command << std::endl;
  std::cin.get();
}

// Each test has a namespace of its own.
Memory open_own(Options options = {}) {
  if (options.timeout == Options().timeout) options.timeout = 60s;
  const Memory memory = DistributedMemory::create(
      ::testing::UnitTest::GetInstance()->current_test_info()->name(), options);
  while (memory->tryGetAll().outcome == Outcome::kUnreachable) continue;
  return memory;
}

// The first change of the key to this value.
std::future<Change> change_to(const Memory& memory, const char* key,
                              const std::optional<std::string>& value) {
  auto promise = std::make_shared<std::promise<Change>>();
  std::future<Change> future = promise->get_future();
  memory->watch(key, [promise, value](const Change& change) mutable {
    if (promise && change.value == value) std::exchange(promise, nullptr)->set_value(change);
  });
  return future;
}

// R-plum-29, R-plum-36
TEST(Client, NumbersKeepAllDigits) {
  const Memory writer = open_own();
  for (const double number : {0.1 + 0.2, 5e-324, -1.7976931348623157e308, 1e21,
                              std::numeric_limits<double>::infinity()}) {
    ASSERT_TRUE(writer->putDouble("d", number));
    EXPECT_EQ(open_own()->getDouble("d"), number);
  }
  ASSERT_TRUE(writer->putInt("i", INT64_MIN));
  EXPECT_EQ(open_own()->getInt("i"), INT64_MIN);
  EXPECT_EQ(writer->tryIncrement("i", -1).outcome, Outcome::kRefused);
  EXPECT_THROW(writer->increment("d"), Error);
  EXPECT_EQ(writer->tryGetBool("i").outcome, Outcome::kWrongType);
  EXPECT_EQ(writer->getInt("d", 7), 7);
}

// R-plum-41, R-plum-42
TEST(Client, BytesHaveAnyContent) {
  DistributedMemory::Bytes all;
  for (int byte = 0; byte < 256; ++byte) all.push_back(static_cast<std::uint8_t>(byte));
  ASSERT_TRUE(open_own()->putBytes("b", all));
  const Memory reader = open_own();
  DistributedMemory::Bytes buffer(all.size());
  std::size_t size = 255;
  EXPECT_FALSE(reader->getBytes("b", buffer.data(), size));
  ASSERT_EQ(size, 256u);
  EXPECT_TRUE(reader->getBytes("b", buffer.data(), size));
  EXPECT_EQ(buffer, all);
  EXPECT_EQ(reader->getBytes("b"), all);
  EXPECT_FALSE(reader->getBytes("none", buffer.data(), size));
  EXPECT_EQ(size, 0u);
  ASSERT_TRUE(reader->putBytes("empty", nullptr, 0));
  EXPECT_TRUE(reader->getBytes("empty", nullptr, size));
}

// R-plum-30, R-plum-57
TEST(Client, RefusedWritesChangeNothing) {
  const Memory memory = open_own();
  ASSERT_TRUE(memory->putArray("k", {"a\"", ""}));
  for (const Result<>& result :
       {memory->tryPutJSON("k", "{"), memory->tryPutJSON("k", std::string("1\0x", 3)),
        memory->tryPut("k", "\xff"), memory->tryPutArray("k", {"\xff"}), memory->tryPut("", "v"),
        memory->tryPut("k", "v", -1s), memory->tryPut("k", std::string((1 << 20) + 1, 'v')),
        memory->tryPutBatch({{"k", "v"}, {std::string(5000, 'k'), "v"}})}) {
    EXPECT_EQ(result.outcome, Outcome::kRefused) << result.message;
    EXPECT_NE(result.message, "");
  }
  EXPECT_EQ(memory->getArray("k"), (DistributedMemory::Array{"a\"", ""}));
  EXPECT_EQ(open_own()->getAll(), memory->getAll());
}

// R-plum-28
TEST(Client, WrongSettingsAreNamed) {
  const std::string url = std::getenv("CONTROLLER_BASE");
  const std::string address = url.substr(url.rfind('/') + 1);
  EXPECT_TRUE(open_own({" HTTP://" + address + "/ , " + address + "\r\n", "", "SSE"})->refresh());
  for (const Options& wrong : {Options{"https://" + address + "," + url}, Options{url + "/v1"},
                               Options{"", "a\r\nb"}, Options{"", "", "fast"}}) {
    EXPECT_THROW(DistributedMemory::create("n", wrong), std::invalid_argument);
    EXPECT_EQ(DistributedMemory::tryCreate("n", wrong).outcome, Outcome::kRefused);
  }
  EXPECT_THROW(DistributedMemory::create(""), std::invalid_argument);
  EXPECT_THROW(DistributedMemory::create("n", {url}, Tls{"ca.pem"}), std::invalid_argument);
}

// R-plum-31, R-plum-34, R-plum-40
TEST(Client, WithoutSyncOnlyAMissOrRefreshFetchesChanges) {
  const Memory writer = open_own();
  const Memory reader = open_own({"", "", "disabled"});
  std::future<Change> removed = change_to(reader, "keys", std::nullopt);
  ASSERT_TRUE(writer->put("keys", "1"));
  EXPECT_EQ(reader->get("keys"), "1");
  ASSERT_TRUE(writer->putBatch({{"a/b", "2"}}, {"keys"}));
  EXPECT_EQ(reader->get("keys"), "1");
  ASSERT_TRUE(reader->refresh());
  EXPECT_EQ(reader->getAll(), (DistributedMemory::Map{{"a/b", "2"}}));
  EXPECT_EQ(removed.get().previous, "1");
}

// R-plum-47, R-plum-55, R-plum-56, R-plum-58
TEST(Client, ALockIsReleasedOrExpires) {
  const Memory one = open_own();
  const Memory other = open_own();
  const Result<> first = one->tryPutIfAbsent("lock", "one");
  EXPECT_EQ(other->tryPutIfAbsent("lock", "other").outcome, Outcome::kConflict);
  EXPECT_FALSE(other->compareAndRemove("lock", "other"));
  EXPECT_FALSE(other->compareAndSwap("lock", "other", "x"));
  EXPECT_TRUE(one->compareAndRemove("lock", "one"));
  std::future<Change> expired = change_to(one, "lock", std::nullopt);
  EXPECT_GT(other->tryPutIfAbsent("lock", "other", 1ms).revision, first.revision);
  EXPECT_EQ(expired.get().previous, "other");
  EXPECT_EQ(one->tryExists("lock").outcome, Outcome::kAbsent);
}

// R-plum-45, R-plum-59
TEST(Client, IncrementsCountOnceAcrossAKill) {
  const Memory memory = open_own();
  std::future<Change> begun = change_to(memory, "n", "5");
  std::vector<std::thread> threads(8);
  for (std::thread& thread : threads) {
    thread = std::thread([&] {
      for (int i = 0; i < 25; ++i) memory->increment("n");
    });
  }
  begun.wait();
  controller("kill");
  controller("start");
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(memory->getInt("n"), 200);
}

// R-plum-37, R-plum-38
TEST(Client, WithoutAControllerOnlyTheCopyAnswers) {
  ASSERT_TRUE(open_own()->put("k", "old"));
  const Options impatient{"", "", "", 50ms};
  const Memory memory = open_own(impatient);
  controller("kill");
  EXPECT_EQ(memory->tryPut("k", "new").outcome, Outcome::kUnreachable);
  EXPECT_EQ(memory->get("k"), "old");
  EXPECT_EQ(memory->tryGet("none").outcome, Outcome::kUnreachable);
  EXPECT_EQ(memory->get("none", "default"), "default");
  const auto never_loaded = DistributedMemory::tryCreate("n", impatient);
  EXPECT_EQ(never_loaded.outcome, Outcome::kUnreachable);
  EXPECT_THROW(never_loaded.value->exists("k"), Error);
  EXPECT_THROW(never_loaded.value->getAll(), Error);
  controller("start");
}

TEST(Client, AMissDoesNotWaitForAControllerThatIsDown) {
  const Memory streaming = open_own({"", "", "sse", 24h});
  const Memory on_demand = open_own({"", "", "disabled", 24h});
  controller("kill");
  EXPECT_EQ(streaming->get("none", "default"), "default");
  EXPECT_EQ(on_demand->get("none", "default"), "default");
  controller("start");
  ASSERT_TRUE(streaming->put("k", "v"));
  while (on_demand->get("k") != "v") std::this_thread::yield();
}

TEST(Client, LoadsAndFollowsManyKeys) {
  DistributedMemory::Map values;
  for (int i = 0; i < 600; ++i) values[std::to_string(i)] = std::string(50, 'v');
  const Memory writer = open_own();
  ASSERT_TRUE(writer->putBatch(values));
  const Memory reader = open_own();
  EXPECT_EQ(reader->getNamespace(), "LoadsAndFollowsManyKeys");
  EXPECT_EQ(reader->getAll(), values);
  std::future<Change> changed = change_to(reader, "0", "new");
  ASSERT_TRUE(writer->put("0", "new"));
  EXPECT_EQ(changed.get().previous, values["0"]);
}

// R-plum-64
TEST(Client, ARevocationEmptiesTheCopy) {
  controller("grant");
  ASSERT_TRUE(open_own()->put("k", "secret"));
  const Memory reader = open_own({"", "the-secret-of-a-reader"});
  EXPECT_EQ(reader->get("k"), "secret");
  EXPECT_EQ(reader->tryPut("k", "v").outcome, Outcome::kRefused);
  controller("revoke");
  while (reader->tryGet("k").ok()) std::this_thread::yield();
  EXPECT_EQ(reader->tryGet("k").outcome, Outcome::kRefused);
  EXPECT_THROW(reader->get("k"), Error);
}

// R-plum-39
TEST(Client, ACallbackMayWriteUnsubscribeThrowAndDestroy) {
  Memory memory = open_own();
  const Memory other = open_own();
  std::atomic<int> calls = 0;
  DistributedMemory::Subscription once = 0;
  once = memory->subscribe([&](const Change&) {
    ++calls;
    memory->unsubscribe(once);
    EXPECT_TRUE(memory->put("echo", memory->get("k")));
    throw std::runtime_error("as the test intends");
  });
  const auto destroyed = std::make_shared<std::promise<void>>();
  memory->watch("echo", [&, destroyed](const Change&) {
    memory.reset();
    destroyed->set_value();
  });
  memory->watch("echo", [](const Change&) { ADD_FAILURE() << "called after the destructor"; });
  ASSERT_TRUE(other->put("k", "v"));
  destroyed->get_future().wait();
  EXPECT_EQ(other->get("echo"), "v");
  EXPECT_EQ(calls, 1);
}

TEST(Client, TheDestructorWaitsForACallback) {
  Memory memory = open_own();
  const Memory other = open_own();
  std::promise<void> begun;
  std::atomic<bool> ended = false;
  memory->watch("k", [&](const Change&) {
    begun.set_value();
    for (int i = 0; i < 5; ++i) other->increment("n");
    ended = true;
  });
  ASSERT_TRUE(other->put("k", "v"));
  begun.get_future().wait();
  memory.reset();
  EXPECT_TRUE(ended);
}

TEST(Client, AChildContinuesWithCopyAndCallbacks) {
  const Memory memory = open_own();
  std::future<Change> changed = change_to(memory, "n", "2");
  ASSERT_EQ(memory->increment("n"), 1);
  // Lets the threads rest: a sanitizer's allocator does not survive a fork while it is locked.
  ASSERT_TRUE(memory->refresh());
  controller("nothing");
  const pid_t child = fork();
  if (child == 0) {
    const bool works = memory->getInt("n") == 1 && memory->increment("n") == 2;
    _exit(works && changed.get().previous == "1" ? 0 : 1);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(memory->increment("n"), 3);
}

TEST(Client, FollowsANewStoreAtTheSameAddress) {
  const Memory memory = open_own();
  ASSERT_TRUE(memory->put("old", "1") && memory->refresh());
  std::future<Change> removed = change_to(memory, "old", std::nullopt);
  controller("replace");
  removed.wait();
  EXPECT_TRUE(memory->put("new", "2"));
  EXPECT_EQ(memory->getAll(), (DistributedMemory::Map{{"new", "2"}}));
}

// The controller has a certificate for 127.0.0.1, and requires one of its clients.
TEST(WithTls, WrongCertificatesAreNamed) {
  const auto expect_failure = [](const Options& options, const Tls& tls, const char* reason) {
    const auto opened = DistributedMemory::tryCreate("n", options, tls);
    // The first calls may end before the handshake does.
    for (Result<> result = opened; result.message.find(reason) == std::string::npos;) {
      ASSERT_EQ(result.outcome, Outcome::kUnreachable);
      result = opened.value->tryGetAll();
    }
  };
  const std::string url = std::getenv("CONTROLLER_BASE");
  expect_failure({url, "", "", 50ms}, {"other.pem"}, "TLS with");
  expect_failure({"https://localhost" + url.substr(url.rfind(':')), "", "", 50ms}, {},
                 "not for this host");
  const auto refused = DistributedMemory::tryCreate("n", {}, {"missing.pem"});
  EXPECT_EQ(refused.outcome, Outcome::kRefused);
  EXPECT_NE(refused.message.find("missing.pem cannot be read"), std::string::npos);
}

}  // namespace
}  // namespace plum::kv
