// What the conformance cases cannot show on one real machine: several hosts, and their faults.

#include <gtest/gtest.h>

#include <csignal>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"

namespace plumbline::hosts {
namespace {

constexpr const char* kSocketPrelude = R"(
from socket import *
import errno, fcntl, signal, struct, termios, time
def show(call, *words):
  try: print(call(*words), end=';')
  except OSError as error: print(errno.errorcode[error.errno], end=';')
def dial(host='n1', port=80): return create_connection((host, port))
def unacknowledged(c): return struct.unpack('i', fcntl.ioctl(c, termios.TIOCOUTQ, bytes(4)))[0]
def count_all(c): return len(c.makefile('rb').read())
)";

class Sockets : public testing::Test {
 protected:
  static constexpr NodeId kOne{1}, kTwo{2}, kCaller{10}, kOtherCaller{11};

  void SetUp() override {
    if (const auto& need = probe_hosts(); !need.is_met) GTEST_SKIP() << need.remedy;
    const auto stop = [this](NodeId, const std::string&, const std::string& text) {
      output += text;
    };
    const auto all = Hosts::open(simulation, {.servers = 2, .on_stop = stop});
    ASSERT_TRUE(all.ok()) << all.error().detail;
    for (const NodeId id : {kOne, kTwo, kCaller, kOtherCaller}) {
      simulation.add_node(id, "n" + std::to_string(id.value),
                          [hosts = *all](World& world) { return hosts->boot(world); });
    }
  }

  // These two return what all programs have printed meanwhile.
  std::string pass(Duration time) {
    simulation.run_for(time);
    return std::exchange(output, {});
  }
  std::string python(NodeId node, const std::string& code) {
    simulation.start(node);
    processes.push_back(
        static_cast<Host*>(simulation.node(node))
            ->launch({.command = {"/usr/bin/python3", "-ISuc",
                                  kSocketPrelude + code + "\nsignal.pause()"},
                      .on_log = [this](std::string_view bytes) { output += bytes; }}));
    return pass(seconds(2));
  }
  void connect_and(const std::string& code) {
    python(kOne, "l = create_server(('', 80)); c = l.accept()[0]; show(c.recv, 9)");
    EXPECT_EQ(
        python(kTwo, "signal.signal(signal.SIGUSR1, lambda *_: c.send(b'a')); c = dial()\n" + code),
        "");
  }
  void let_client_send() { processes.back()->signal(SIGUSR1); }

  std::string output;
  sim::Simulation simulation{{}};
  std::vector<std::unique_ptr<Process>> processes;
};

TEST_F(Sockets, DualStackListenerSeesEachCaller) {
  python(kOne, R"(l = create_server(('::', 80), family=AF_INET6, dualstack_ipv6=True)
while True: show(str, l.accept()[1][0]))");
  EXPECT_EQ(python(kOne, "dial('::1'); dial('127.0.0.1')"), "::1;::ffff:127.0.0.1;");
  EXPECT_EQ(python(kTwo, "dial()"), "::ffff:192.0.2.2;");
  EXPECT_EQ(python(kCaller, "dial()"), "::ffff:192.0.2.254;");
  simulation.add_node(NodeId(20), "client", [](World& world) {
    world.tasks.spawn("dial", [&world](Yield& yield) {
      EXPECT_TRUE(world.streams.connect(yield, {"n1", 80}).ok());
    });
    return std::make_unique<Node>();
  });
  simulation.start(NodeId(20));
  EXPECT_EQ(pass(seconds(1)), "::ffff:192.0.2.254;");
}

TEST_F(Sockets, ListenersOfTheLoopbackAndOfIpv6RefuseOtherHosts) {
  python(kOne, "l = create_server(('127.0.0.1', 80)), create_server(('::', 80), family=AF_INET6)");
  EXPECT_EQ(python(kTwo, "show(dial); show(dial, '127.0.0.1'); show(create_server, ('n1', 80))"),
            "ECONNREFUSED;ECONNREFUSED;EADDRNOTAVAIL;");
}

TEST_F(Sockets, OneSocketDialsUntilTheServerListens) {
  python(kTwo, R"(import select; s = socket(); s.settimeout(1)
while s.connect_ex(('n1', 80)): select.select([], [], [], 0.3)
s.send(b'a'))");
  EXPECT_EQ(python(kOne, "show(create_server(('', 80)).accept()[0].recv, 1)"), "b'a';");
}

TEST_F(Sockets, PathOfAnotherHostIsRefusedByName) {
  const std::string start = "s = socket(AF_UNIX); path = '/run/plumbline-hosts/n1/tmp/socket'\n";
  EXPECT_EQ(python(kOne, start + "s.bind(path); s.listen()"), "");
  const std::string log = python(kTwo, start + "show(s.connect, path)");
  EXPECT_TRUE(log.ends_with("use TCP between hosts\nECONNREFUSED;")) << log;
}

TEST_F(Sockets, DatagramReturnsToItsClient) {
  python(kOne, "s = socket(type=SOCK_DGRAM); s.bind(('', 7))\nwhile 1: s.sendto(*s.recvfrom(9))");
  for (const NodeId client : {kCaller, kOtherCaller}) {
    EXPECT_EQ(python(client, R"(s = socket(type=SOCK_DGRAM)
for port in 7, 8: s.connect(('n1', port)); s.send(b'a'); show(s.recv, 9))"),
              "b'a';ECONNREFUSED;");
  }
}

TEST_F(Sockets, KilledPeerClosesInGoodOrder) {
  connect_and("show(c.recv, 1); signal.pause(); signal.pause()");
  simulation.kill(kOne);
  EXPECT_EQ(pass(seconds(1)), "b'';");
  let_client_send();
  EXPECT_EQ(pass(seconds(1)), "");
  let_client_send();
  EXPECT_TRUE(pass(seconds(1)).ends_with("Broken pipe\n"));
}

TEST_F(Sockets, BytesOfAKilledWriterArrive) {
  python(kOne, "c = create_server(('', 80)).accept()[0]; time.sleep(9); show(count_all, c)");
  EXPECT_EQ(python(kTwo, "c = dial(); show(c.send, bytes(2_000_000))"), "2000000;");
  simulation.kill(kTwo);
  EXPECT_EQ(pass(seconds(10)), "2000000;");
}

TEST_F(Sockets, KillResetsAConnectionWithUnreadBytesOrALingerOfZero) {
  python(kOne, R"(l = create_server(('', 80)); all = [l.accept()[0] for _ in range(3)]
all[1].setsockopt(SOL_SOCKET, SO_LINGER, struct.pack('ii', 1, 0)))");
  python(kTwo, R"(all = [dial() for _ in range(4)]; all[0].send(b'a')
for c in all: show(c.recv, 1))");
  simulation.kill(kOne);
  EXPECT_EQ(pass(seconds(1)), "ECONNRESET;ECONNRESET;b'';ECONNRESET;");
}

TEST_F(Sockets, PortOfAKilledServerIsInUseForAMinute) {
  const std::string bind = "show(socket().bind, ('', 80))";
  for (const bool loses_power : {false, true}) {
    connect_and("c.recv(1); c.close()");
    if (loses_power) {
      simulation.power_loss(kOne);
    } else {
      simulation.kill(kOne);
    }
    EXPECT_EQ(python(kOne, bind), loses_power ? "None;" : "EADDRINUSE;");
    pass(seconds(60));
    EXPECT_EQ(python(kOne, bind), "None;");
  }
}

TEST_F(Sockets, StreamStallsWithoutAcknowledgements) {
  python(kOne, "c = create_server(('', 80)).accept()[0]\nwhile True: show(c.recv, 9)");
  python(kTwo,
         "signal.signal(signal.SIGUSR1, lambda *_: c.send(b'a')); c = dial()\n"
         "while True: signal.pause()");
  simulation.set_link(kOne, kTwo, {.blocked = true});
  for (const char* arrival : {"b'a';", "", ""}) {
    let_client_send();
    EXPECT_EQ(pass(seconds(1)), arrival);
  }
  simulation.set_link(kOne, kTwo, {});
  EXPECT_EQ(pass(seconds(1)), "b'aa';");
}

TEST_F(Sockets, OutputQueueHoldsBytesUntilTheirAcknowledgement) {
  python(kOne, "c = create_server(('', 80)).accept()[0]");
  python(kTwo, R"(c = dial()
while True: time.sleep(3); show(unacknowledged, c); c.send(b'abc'))");
  simulation.pause(kOne);
  EXPECT_EQ(pass(seconds(6)), "0;0;");
  simulation.set_link(kOne, kTwo, {.blocked = true});
  EXPECT_EQ(pass(seconds(9)), "0;3;6;");
  simulation.set_link(kOne, kTwo, {});
  EXPECT_EQ(pass(seconds(3)), "0;");
}

TEST_F(Sockets, UserTimeoutSparesASlowReader) {
  python(kOne, R"(c = create_server(('', 80)).accept()[0]
for _ in range(9): time.sleep(4); c.recv(400_000, MSG_WAITALL))");
  python(kTwo, R"(c = dial(); c.setsockopt(SOL_TCP, TCP_USER_TIMEOUT, 5000)
show(c.sendall, bytes(9_000_000)))");
  EXPECT_EQ(pass(seconds(36)), "");
  EXPECT_EQ(pass(seconds(6)), "ETIMEDOUT;");
}

TEST_F(Sockets, WriterWaitsWithoutALimitForAPeerThatDoesNotRead) {
  python(kOne, "c = create_server(('', 80)).accept()[0]; time.sleep(3000); show(count_all, c)");
  python(kTwo, "c = dial(); c.sendall(bytes(5_000_000)); c.close()");
  EXPECT_EQ(pass(seconds(3010)), "5000000;");
}

TEST_F(Sockets, ResetReachesASocketWithFullBuffers) {
  python(kOne, "c = create_server(('', 80)).accept()[0]; c.sendall(bytes(5_000_000))");
  python(kTwo, R"(import select; c = dial(); time.sleep(3); c.send(b'a')
errors = select.poll(); errors.register(c, 0); errors.poll()
show(errno.errorcode.get, c.getsockopt(SOL_SOCKET, SO_ERROR)))");
  simulation.power_loss(kOne);
  simulation.start(kOne);
  EXPECT_EQ(pass(seconds(5)), "ECONNRESET;");
}

TEST_F(Sockets, PeerWithoutPowerIsSilentUntilItGetsBytes) {
  connect_and("show(c.recv, 1)");
  simulation.power_loss(kOne);
  simulation.start(kOne);
  EXPECT_EQ(pass(seconds(10'000)), "");
  let_client_send();
  EXPECT_EQ(pass(seconds(1)), "ECONNRESET;");
}

TEST_F(Sockets, KeepaliveFindsAPeerWithoutPowerButNotAPausedOne) {
  connect_and(R"(c.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
for name in TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT: c.setsockopt(SOL_TCP, name, 3)
show(c.recv, 1))");
  simulation.pause(kOne);
  EXPECT_EQ(pass(seconds(100)), "");
  simulation.power_loss(kOne);
  EXPECT_EQ(pass(seconds(9)), "");
  EXPECT_EQ(pass(seconds(3)), "ETIMEDOUT;");
}

TEST_F(Sockets, PartitionDelaysBytesUntilTheUserTimeout) {
  connect_and("c.setsockopt(SOL_TCP, TCP_USER_TIMEOUT, 20000); show(c.recv, 1); show(dial)");
  simulation.set_link(kTwo, kOne, {.blocked = true});
  let_client_send();
  EXPECT_EQ(pass(seconds(10)), "");
  simulation.set_link(kTwo, kOne, {});
  EXPECT_EQ(pass(seconds(30)), "b'a';");
  simulation.set_link(kTwo, kOne, {.blocked = true});
  let_client_send();
  for (const int limit : {20, 127}) {
    EXPECT_EQ(pass(seconds(limit - 2)), "");
    EXPECT_EQ(pass(seconds(3)), "ETIMEDOUT;");
  }
}

TEST_F(Sockets, ResetSparesTheLoopback) {
  connect_and("show(c.recv, 1)");
  python(kOne, "show(dial('127.0.0.1').recv, 1)");
  simulation.reset_connections(kOne);
  EXPECT_EQ(pass(seconds(1)), "ECONNRESET;ECONNRESET;");
}

}  // namespace
}  // namespace plumbline::hosts
