// A client with a copy of a namespace, and a server that answers as a test says.

#include "nodes/controller/cache_client/cached_namespace.h"

#include <gtest/gtest.h>

#include <functional>

#include "network/http1/effect.h"
#include "network/http1/server.h"
#include "network/http1/store_header.h"
#include "sim/world.h"

namespace plumbline::client {
namespace {

const Address kController{"n1", 8080};

struct Script {
  Sync sync = Sync::kStream;
  // The key "new" exists, but a stream shows it only after this time. Then the stream is silent.
  Duration delay = seconds(1);
  int absent_status = 404;
  std::vector<int> write_statuses;  // the last one is repeated
  bool marks_503 = true;
  bool has_outage = false;  // from second 1 to 20, a proxy answers reads and streams with 502
  std::optional<http1::NamedStore> later_store;  // it replaces store 1 after one second
  bool has_silent_member = false;

  // What the server has received.
  std::vector<bool> resumes;  // for each stream
  int streams = 0;
  int sessions = 0;
  std::vector<std::string> write_numbers;
};

class ControllerNode : public Node {
 public:
  ControllerNode(World& world, Script& script) : server_(world), started_(world.clock.now()) {
    server_.wrap([&](const http1::Request& request, std::string_view, const auto& next) {
      if (!script.later_store) return next();
      const auto own =
          world.clock.now() < started_ + seconds(1) ? http1::NamedStore{1} : *script.later_store;
      const std::uint64_t named = http1::store_in(request.headers).identity;
      http1::Response response = named == 0 || named == own.identity ? next() : answer(503);
      if (response.status == 503) http1::mark_as_not_executed(response);
      http1::name_store(response.headers, own);
      return response;
    });
    add_routes(world, script);
    accept(world);
  }

 private:
  void add_routes(World& world, Script& script) {
    server_.add("GET", "/v1/kv/app", [&](Yield&, const http1::Request& request) {
      if (is_down(world, script)) return answer(502);
      return answer(request.query.ends_with("key=new") ? 200 : script.absent_status);
    });
    server_.add("POST", "/v1/sessions", [&](Yield&, const http1::Request&) {
      return http1::Response{.body =
                                 "{\"session\":\"s" + std::to_string(++script.sessions) + "\"}"};
    });
    server_.add("POST", "/v1/kv/app/batch", [&](Yield&, const http1::Request& request) {
      for (const auto& [name, value] : request.headers) {
        if (name == "plum-session") script.write_numbers.push_back(value);
      }
      const std::vector<int>& statuses = script.write_statuses;
      http1::Response response =
          answer(statuses.at(std::min(script.write_numbers.size(), statuses.size()) - 1));
      if (response.status == 503 && script.marks_503) http1::mark_as_not_executed(response);
      return response;
    });
    server_.add("GET", "/v1/stream", [&](Yield&, const http1::Request& request) {
      if (is_down(world, script)) return answer(502);
      ++script.streams;
      script.resumes.push_back(std::ranges::count(request.headers, "last-event-id",
                                                  &http1::Headers::value_type::first) != 0);
      http1::Response response;
      response.stream = [&](Yield& yield, http1::WriteBody write) {
        write("event: reset\ndata: {}\n\nevent: synced\nid: 4\ndata: {}\n\n");
        world.tasks.sleep_until(yield, world.clock.now() + script.delay);
        write(
            "event: kv\nid: 5\ndata: "
            "{\"key\":\"new\",\"value\":\"1\",\"type\":\"int\",\"revision\":5}\n\n");
        world.tasks.sleep_until(yield, world.clock.now() + seconds(100));
      };
      return response;
    });
  }
  void accept(World& world) {
    world.tasks.spawn("accept", [this, &world](Yield& yield) {
      const std::unique_ptr<Listener> listener = std::move(*world.streams.listen(kController));
      while (Result<std::unique_ptr<Stream>> stream = listener->accept(yield)) {
        server_.serve(std::move(*stream));
      }
    });
  }
  bool is_down(World& world, const Script& script) const {
    const Duration age = world.clock.now() - started_;
    return script.has_outage && age >= seconds(1) && age < seconds(20);
  }
  static http1::Response answer(int status) {
    return {.status = status, .headers = {{"etag", "\"5\""}}};
  }

  http1::Server server_;
  const Instant started_;
};

using Calls = std::function<void(Yield&, World&, CachedNamespace&)>;

std::vector<Address> members_of(const Script& script) {
  if (!script.has_silent_member) return {kController};
  return {kController, {"n1", 1}};
}

class ReaderNode : public Node {
 public:
  ReaderNode(World& world, const Script& script, const Calls& calls, bool& ended)
      : space_(
            world,
            {.controller = {.members = members_of(script)}, .name = "app", .sync = script.sync}) {
    world.tasks.spawn("reader", [&](Yield& yield) {
      calls(yield, world, space_);
      ended = true;
    });
  }

 private:
  CachedNamespace space_;
};

Script play(Script script, const Calls& calls) {
  sim::Simulation simulation{sim::Options()};
  simulation.add_node(NodeId(1), "n1", [&](World& world) {
    return std::make_unique<ControllerNode>(world, script);
  });
  simulation.start(NodeId(1));
  bool ended = false;
  simulation.add_node(NodeId(2), "n2", [&](World& world) {
    return std::make_unique<ReaderNode>(world, script, calls, ended);
  });
  simulation.start(NodeId(2));
  simulation.run_until([&] { return ended; }, simulation.now() + seconds(100));
  EXPECT_TRUE(ended);
  return script;
}

Calls expect_get(const char* key, Ending ending, Revision of_copy) {
  return [=](Yield& yield, World& world, CachedNamespace& space) {
    const NamespaceOutcome outcome = space.get(yield, key, world.clock.now() + seconds(3));
    EXPECT_EQ(outcome.ending, ending) << outcome.problem;
    EXPECT_EQ(outcome.value, space.view().read(key).value);
    EXPECT_EQ(space.view().revision(), of_copy);
  };
}

// R-plum-38
TEST(CachedNamespace, AnErrorIsNoAbsentKey) {
  play({}, expect_get("none", Ending::kOk, Revision(4)));
  play({.absent_status = 500}, expect_get("none", Ending::kUnreachable, Revision(5)));
}

// R-plum-31, R-plum-48: otherwise, a later read of another key could miss a change before this one.
TEST(CachedNamespace, AnswersFromTheServerWaitForTheStream) {
  play({}, expect_get("new", Ending::kOk, Revision(5)));
  play({.delay = seconds(4)}, expect_get("new", Ending::kUnreachable, Revision(4)));
}

// R-plum-35, R-plum-40, R-plum-60
TEST(CachedNamespace, PollsOrReplacesASilentStreamEveryFiveSeconds) {
  const Calls idle = [](Yield& yield, World& world, CachedNamespace&) {
    world.tasks.sleep_until(yield, world.clock.now() + seconds(21));
  };
  EXPECT_EQ(play({.sync = Sync::kStream, .delay = seconds(50)}, idle).streams, 5);
  EXPECT_EQ(play({.sync = Sync::kPolling}, idle).streams, 5);
  EXPECT_EQ(play({.sync = Sync::kOnDemand}, idle).streams, 1);
}

std::vector<std::string> expect_write(std::vector<int> statuses, Ending ending) {
  const Calls write = [=](Yield& yield, World& world, CachedNamespace& space) {
    const KeyWrite put{"k", cache::Value{"v", "string"}};
    EXPECT_EQ(space.write(yield, {put}, world.clock.now() + milliseconds(900)).ending, ending);
    EXPECT_EQ(space.view().find("k") != nullptr, ending == Ending::kOk);
  };
  SCOPED_TRACE(::testing::PrintToString(statuses));
  return play({.write_statuses = std::move(statuses)}, write).write_numbers;
}

TEST(CachedNamespace, AWriteKeepsItsNumberWhileItMayHaveArrived) {
  using Numbers = std::vector<std::string>;
  EXPECT_EQ(expect_write({504, 503, 200}, Ending::kOk), Numbers(3, "s1,1,1"));
  EXPECT_EQ(expect_write({410, 200}, Ending::kOk), (Numbers{"s1,1,1", "s2,1,1"}));
  EXPECT_EQ(expect_write({504, 410, 200}, Ending::kUnknown), Numbers(2, "s1,1,1"));
}

// R-plum-30
TEST(CachedNamespace, ALaterRefusalLeavesAnUnknownOutcomeUnknown) {
  expect_write({503}, Ending::kUnreachable);
  expect_write({507}, Ending::kRefused);
  expect_write({504, 412}, Ending::kConflict);
  for (const int refusal : {401, 503, 507}) expect_write({504, refusal}, Ending::kUnknown);
}

TEST(CachedNamespace, The503OfAProxyLeavesAWriteUnknown) {
  play({.write_statuses = {503}, .marks_503 = false}, [](Yield& yield, World& world,
                                                         CachedNamespace& space) {
    EXPECT_EQ(space.write(yield, {{"k"}}, world.clock.now() + seconds(1)).ending, Ending::kUnknown);
  });
}

Calls write_to_later_store(Ending ending) {
  return [=](Yield& yield, World& world, CachedNamespace& space) {
    for (const Ending expected : {Ending::kOk, ending}) {
      EXPECT_EQ(space.write(yield, {{.key = "k"}}, world.clock.now() + seconds(3)).ending,
                expected);
      world.tasks.sleep_until(yield, world.clock.now() + seconds(4));
    }
  };
}

TEST(CachedNamespace, StaysWithItsStoreWhileAMemberMayStillHaveIt) {
  const Script seen =
      play({.write_statuses = {200}, .later_store = {{2}}, .has_silent_member = true},
           write_to_later_store(Ending::kUnreachable));
  EXPECT_EQ(seen.write_numbers.size(), 1U);
  EXPECT_EQ(seen.streams, 1);
}

TEST(CachedNamespace, TakesNoSessionAndNoRevisionToTheNextStore) {
  for (const bool is_restored : {false, true}) {
    const Script seen = play({.write_statuses = {200},
                              .later_store = {{2, is_restored}},
                              .has_silent_member = is_restored},
                             write_to_later_store(Ending::kOk));
    EXPECT_EQ(seen.write_numbers, (std::vector<std::string>{"s1,1,1", "s2,1,1"}));
    EXPECT_EQ(seen.resumes, std::vector<bool>(2, false));
  }
}

TEST(CachedNamespace, AMissEndsAtOnceWhileTheControllerIsDown) {
  const Calls calls = [](Yield& yield, World& world, CachedNamespace& space) {
    const auto time_of_miss = [&](Ending ending) {
      const Instant begin = world.clock.now();
      EXPECT_EQ(space.get(yield, "none", begin + seconds(5)).ending, ending);
      return world.clock.now() - begin;
    };
    world.tasks.sleep_until(yield, world.clock.now() + seconds(8));
    EXPECT_LT(time_of_miss(Ending::kUnreachable), milliseconds(200));
    EXPECT_EQ(time_of_miss(Ending::kUnreachable), Duration());
    world.tasks.sleep_until(yield, world.clock.now() + seconds(13));
    time_of_miss(Ending::kOk);
  };
  for (const Sync sync : {Sync::kStream, Sync::kPolling, Sync::kOnDemand})
    play({.sync = sync, .has_outage = true}, calls);
}

}  // namespace
}  // namespace plumbline::client
