#include "real/partition/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <thread>

#include "real/asio/reserved_port.h"
#include "real/partition/blocking_client.h"

namespace plumbline::partition {
namespace {

using testing::HasSubstr;

struct Running : Server {
  using Server::Server;
  ~Running() { stop(); }
  std::jthread thread{[this] { EXPECT_TRUE(run().ok()); }};
};

class EmbeddedPartitions : public testing::Test {
 protected:
  EmbeddedPartitions() { EXPECT_NE(::mkdtemp(folder_.data()), nullptr); }
  ~EmbeddedPartitions() override { std::filesystem::remove_all(folder_); }

  ServerOptions options_of(std::uint32_t node) const {
    ServerOptions options{.node = node, .data = folder_ + "/" + std::to_string(node)};
    for (std::uint32_t n = 0; n < 3; ++n) {
      options.nodes[n + 1] = {peers_[n].address(), data_[n].address(), control_[n].address()};
    }
    options.store.split_at = {"m"};
    return options;
  }

  // Repeats the write if a change of the leader leaves its outcome unknown.
  mkv::Status put(const Bytes& key) {
    mkv::UpsertRequest request;
    request.add_items()->set_key(key);
    request.mutable_items(0)->set_value("of " + key);
    for (;;) {
      const Outcome outcome = client_.call(&Client::upsert, request);
      if (outcome.fate != Outcome::Fate::kUnknown) return outcome.response.status();
    }
  }

  std::string folder_ = testing::TempDir() + "partition-XXXXXX";
  std::array<real::ReservedPort, 3> peers_, data_, control_;
  BlockingClient client_{{.servers = {data_[0].address(), data_[1].address()}}, seconds(60)};
};

std::string error_of(const ServerOptions& options) {
  const Status ended = Server(options).run();
  return ended ? "" : ended.error().message();
}

TEST_F(EmbeddedPartitions, WritesOfTwoThreadsOutliveANode) {
  std::optional<Running> first(options_of(1));
  const Running second(options_of(2));
  const Running third(options_of(3));
  auto other = std::async(std::launch::async, [this] { return put("z"); });
  EXPECT_EQ(put("a"), mkv::SUCCESS);
  EXPECT_EQ(other.get(), mkv::SUCCESS);
  first.reset();
  EXPECT_EQ(client_.call(&Client::get, "a").response.value(), "of a");
  EXPECT_EQ(client_.call(&Client::get, "z").response.value(), "of z");
  EXPECT_EQ(client_.call(&Client::list).size(), 2U);
}

TEST_F(EmbeddedPartitions, EmptyNodeThatListsLaterMembersCreatesAStoreOnlyIfConfirmed) {
  ServerOptions options = options_of(1);
  options.nodes[2].joins_as = 2;
  options.nodes[3].joins_as = 3;
  std::atomic<bool> waits = false;
  options.notice = [&waits](const Notice& notice) {
    if (notice.text.find("plumbd confirm") != std::string::npos) waits = true;
    waits.notify_all();
  };
  const Running alone(options);
  waits.wait(false);
  BlockingClient hasty{{.servers = {data_[0].address()}}, seconds(1)};
  EXPECT_NE(hasty.call(&Client::get, "a").fate, Outcome::Fate::kAnswered);
  std::ofstream(options.data + "/store/confirmed").close();
  EXPECT_EQ(put("a"), mkv::SUCCESS);
  EXPECT_TRUE(client_.call(&Client::control, "ListPart", "").status.ok());
}

TEST_F(EmbeddedPartitions, SecondStoreRefusesClientsWhenTheFirstCallsIt) {
  std::optional<Running> first(options_of(1));
  std::optional<Running> second(options_of(2));
  std::optional<Running> third(options_of(3));
  // The planner begins with protocol 2, in which the store records the starts of its members.
  while (!client_.call(&Client::control, "Plan", "").status.ok()) put("a");
  EXPECT_EQ(put("a"), mkv::SUCCESS);
  for (auto* const server : {&first, &second, &third}) server->reset();
  ServerOptions alone = options_of(1);
  alone.nodes = {{1, alone.nodes.at(1)}};
  std::filesystem::remove_all(alone.data);
  std::atomic<bool> refuses = false;
  alone.notice = [&refuses](const Notice& notice) {
    if (notice.text.starts_with("refuses clients")) refuses = true;
    refuses.notify_all();
  };
  const Running second_store(alone);
  BlockingClient other{{.servers = {data_[0].address()}}, seconds(60)};
  EXPECT_EQ(other.call(&Client::get, "a").fate, Outcome::Fate::kAnswered);
  second.emplace(options_of(2));
  third.emplace(options_of(3));
  refuses.wait(false);
  BlockingClient hasty{{.servers = {data_[0].address()}}, seconds(1)};
  EXPECT_NE(hasty.call(&Client::get, "a").fate, Outcome::Fate::kAnswered);
  EXPECT_EQ(client_.call(&Client::get, "a").response.value(), "of a");
}

TEST_F(EmbeddedPartitions, StopBeforeRunEndsIt) {
  Server server(options_of(1));
  server.stop();
  EXPECT_TRUE(server.run().ok());
}

TEST_F(EmbeddedPartitions, WrongOptionsEndRunWithAnError) {
  EXPECT_THAT(error_of({}), HasSubstr("needs a data directory"));
  EXPECT_THAT(error_of(options_of(4)), HasSubstr("node 4 has no addresses"));
  ServerOptions options = options_of(1);
  options.nodes[1].data = options.nodes[1].peers;
  EXPECT_THAT(error_of(options), HasSubstr("cannot serve clients"));
  options.store.stages = {"misspelt"};
  EXPECT_THAT(error_of(options), HasSubstr("misspelt"));
  options.nodes[1].data.host = "0.0.0.0";
  EXPECT_THAT(error_of(options), HasSubstr("set `insecure`"));
  options.nodes[1].data.port = 0;
  EXPECT_THAT(error_of(options), HasSubstr("choose a port"));
}

}  // namespace
}  // namespace plumbline::partition
