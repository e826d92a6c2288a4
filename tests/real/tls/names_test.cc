#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "real/tls/context.h"
#include "real/tls/self_signed.h"

namespace plumbline::tls {
namespace {

bool completes_handshake(Context& client, Context& server, const std::string& host) {
  const auto calling = client.connect(host);
  const auto called = server.accept();
  for (int round = 0; round < 3; ++round) {
    if (!calling->shake_hands()) return false;
    called->receive(calling->take_output());
    if (!called->shake_hands()) return false;
    calling->receive(called->take_output());
  }
  return *calling->shake_hands() && *called->shake_hands();
}

TEST(CertificateNames, MatchAsInGoForTheCalledAndTheAllowedHost) {
  const std::string folder = ::testing::TempDir() + "names-" + std::to_string(::getpid());
  Settings files{.cert_file = folder + "/cert.pem",
                 .key_file = folder + "/key.pem",
                 .trusted_ca_file = folder + "/cert.pem"};
  ASSERT_TRUE(write_self_signed(files.cert_file, files.key_file,
                                {"*.etcd", "*.My_Zone.example", "e*.part.example", "a.*.example",
                                 "*", "*.0.2.9", "one.example", "192.0.2.1"}));
  Context server({.settings = {files.cert_file, files.key_file}});
  ASSERT_TRUE(server.load());
  Context plain({.settings = files});
  ASSERT_TRUE(plain.load());
  const auto expect = [&](const char* host, bool matches) {
    EXPECT_EQ(completes_handshake(plain, server, host), matches) << host;
    files.allowed_hostname = host;
    Context strict({.settings = files});
    ASSERT_TRUE(strict.load());
    EXPECT_EQ(completes_handshake(strict, server, "localhost"), matches) << host;
  };
  for (const char* const host : {"e1.etcd", "E1.ETCD.", "a_b.my_zone.example", "*.etcd",
                                 "one.example", "192.0.2.1", "::ffff:192.0.2.1", "[::1]"}) {
    expect(host, true);
  }
  for (const char* const host :
       {"etcd", ".etcd", "a.b.etcd", "-a.etcd", "e1.etcd.example", "e1.part.example", "a.b.example",
        ".example", "192.0.2.9", "::2"}) {
    expect(host, false);
  }
  EXPECT_FALSE(completes_handshake(plain, server, ""));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace plumbline::tls
