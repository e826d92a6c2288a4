#include "network/http1/request_reader.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace plumbline::http1 {
namespace {

constexpr SizeLimits kSmall{.head_bytes = 200, .body_bytes = 100};

int error_of(const Bytes& bytes) {
  RequestReader reader(kSmall);
  reader.receive(bytes);
  while (reader.next()) continue;
  return reader.error();
}

TEST(RequestReader, ReadsARequest) {
  RequestReader reader(kSmall);
  reader.receive(
      "POST /v0/kv?a=b%20c&d HTTP/1.1\r\nHost: localhost:7071\r\nX-Api-Key:  secret \r\n"
      "Content-Length: 5\r\n\r\nhello");
  const std::optional<Request> request = reader.next();
  ASSERT_TRUE(request);
  EXPECT_EQ(request->method, "POST");
  EXPECT_EQ(request->path, "/v0/kv");
  EXPECT_EQ(request->query, "a=b%20c&d");
  EXPECT_EQ(
      request->headers,
      (Headers{{"host", "localhost:7071"}, {"x-api-key", "secret"}, {"content-length", "5"}}));
  EXPECT_EQ(request->body, "hello");
  EXPECT_TRUE(request->keep_alive);
  EXPECT_FALSE(reader.next());
  EXPECT_EQ(reader.error(), 0);
}

TEST(RequestReader, ReadsRequestsThatArriveTogether) {
  RequestReader reader(kSmall);
  reader.receive(
      "GET /a HTTP/1.1\r\n\r\n"
      "POST /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2;x=y\r\nde\r\n0\r\n\r\n"
      "GET /c HTTP/1.0\r\n\r\n");
  EXPECT_EQ(reader.next()->path, "/a");
  EXPECT_EQ(reader.next()->body, "abcde");
  const std::optional<Request> last = reader.next();
  EXPECT_EQ(last->path, "/c");
  EXPECT_FALSE(last->keep_alive);
}

TEST(RequestReader, AsksOnceForABodyThatWaits) {
  RequestReader reader(kSmall);
  reader.receive("PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_FALSE(reader.next());
  EXPECT_TRUE(reader.take_expectation());
  EXPECT_FALSE(reader.take_expectation());
  reader.receive("ab");
  EXPECT_EQ(reader.next()->body, "ab");
}

TEST(RequestReader, RefusesWhatIsNoRequest) {
  EXPECT_EQ(error_of("hello\r\n\r\n"), 400);
  EXPECT_EQ(error_of("GET /a\tb HTTP/1.1\r\n\r\n"), 400);
  EXPECT_EQ(error_of("GET / HTTP/1.2\r\n\r\n"), 0);
  EXPECT_EQ(error_of("GET / HTTP/3.0\r\n\r\n"), 505);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nno colon\r\n\r\n"), 400);
  EXPECT_EQ(error_of("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"), 400);
}

TEST(RequestReader, TakesHostAndPathFromAUrl) {
  const auto read = [](const Bytes& line) {
    RequestReader reader(kSmall);
    reader.receive(line + " HTTP/1.1\r\nHost: other\r\n\r\n");
    const std::optional<Request> request = reader.next();
    if (!request) return std::to_string(reader.error());
    return request->headers.at(0).second + " " + request->path + " " + request->query;
  };
  EXPECT_EQ(read("GET HTTPS://[::1]:80/a//b?c=/d"), "[::1]:80 /a//b c=/d");
  EXPECT_EQ(read("GET http://a?b"), "a / b");
  EXPECT_EQ(read("GET //a/b"), "other //a/b ");
  EXPECT_EQ(read("OPTIONS http://a"), "a * ");
  EXPECT_EQ(read("CONNECT a:443"), "501");
  for (const char* const target : {"", "*", "a", "ftp://a/", "http:///", "http://u@a/", "/a b"})
    EXPECT_EQ(read("GET " + Bytes(target)), "400") << target;
}

TEST(RequestReader, RefusesAMalformedOrSecondHost) {
  for (const char* const host : {"a b", "a/b", "u@a", "a:b", "[::1", "[::1]1", "a\r\nHost: a"})
    EXPECT_EQ(error_of("GET / HTTP/1.1\r\nHost: " + Bytes(host) + "\r\n\r\n"), 400) << host;
  for (const char* const host : {"", "a_b.:", "[fe80::1%eth0]:80"})
    EXPECT_EQ(error_of("GET / HTTP/1.1\r\nHost: " + Bytes(host) + "\r\n\r\n"), 0) << host;
}

TEST(RequestReader, TakesEmptyLinesBareLineFeedsAndFoldedHeaders) {
  RequestReader reader(kSmall);
  reader.receive("\r\n\nGET / HTTP/1.1\nA: b\r\n\t c\n\n\r\n");
  EXPECT_EQ(reader.next().value().headers, (Headers{{"a", "b c"}}));
  EXPECT_FALSE(reader.next());
  EXPECT_FALSE(reader.in_head());
}

TEST(RequestReader, IgnoresAnExpectationInHttp10) {
  RequestReader reader(kSmall);
  reader.receive("PUT /a HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_FALSE(reader.next());
  EXPECT_FALSE(reader.take_expectation());
}

TEST(RequestReader, RefusesHeadWithoutABody) {
  RequestReader reader(kSmall);
  reader.receive("HEAD / HTTP/1.1\r\nno colon\r\n\r\n");
  EXPECT_FALSE(reader.next());
  EXPECT_TRUE(reader.refusal().starts_with("HTTP/1.1 400"));
  EXPECT_TRUE(reader.refusal().ends_with("\r\n\r\n"));
}

TEST(RequestReader, RefusesMalformedChunks) {
  const auto error_after = [](const Bytes& chunks) {
    return error_of("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks);
  };
  EXPECT_EQ(error_after("2;name=\"value\"\r\nab\r\n00\r\nA: b\r\n\r\n"), 0);
  for (const char* const chunks :
       {"\r\n", "-1\r\n", "0x1\r\na\r\n", "1 \r\na\r\n", "1\na\r\n", "1;\n\r\na\r\n", "1\r\nab\r\n",
        "1\r\na\n", "0\r\nno colon\r\n\r\n", "0\r\nA: b\nc: d\r\n\r\n",
        "0\r\nab;=abc\r\n2\r\n\r\nA: k"}) {  // an assertion of Boost.Beast's parser
    EXPECT_EQ(error_after(chunks), 400) << chunks;
  }
  EXPECT_EQ(error_after("11111111111111111\r\n"), 413);
}

// A proxy before this server might see other requests in the same bytes.
TEST(RequestReader, RefusesBodiesWhoseEndIsNotClear) {
  EXPECT_EQ(error_of("POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab"), 400);
  EXPECT_EQ(error_of("POST / HTTP/1.1\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "0\r\n\r\n"),
            400);
  for (const char* const line :
       {"1.1\r\nTransfer-Encoding: gzip", "1.0\r\nTransfer-Encoding: chunked",
        "1.1\r\nTransfer-Encoding: chunked, gzip", "1.1\r\nTransfer-Encoding: chunked, chunked",
        "1.1\r\nTransfer-Encoding:", "1.1\r\nTransfer-Encoding : chunked",
        "1.1\r\n Content-Length: 5", "1.1\r\nContent-Length: +5", "1.1\r\nContent-Length: 5,",
        "1.1\r\nContent-Length:", "1.1\r\nA: b\rContent-Length: 5"}) {
    EXPECT_EQ(error_of("POST / HTTP/" + Bytes(line) + "\r\n\r\n0\r\n\r\n"), 400) << line;
  }
  EXPECT_EQ(error_of("POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n"), 501);
  EXPECT_EQ(error_of("POST / HTTP/1.1\r\nContent-Length: 1, 1\r\nContent-Length: 1\r\n\r\na"), 0);
}

TEST(RequestReader, HasLimits) {
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nA: " + Bytes(174, 'x') + "\r\n\r\n"), 0);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nA: " + Bytes(200, 'x') + "\r\n\r\n"), 431);
  EXPECT_EQ(error_of("GET /" + Bytes(200, 'x')), 414);
  const Bytes post = "POST / HTTP/1.1\r\n";
  EXPECT_EQ(error_of(post + "Content-Length: 100\r\n\r\n" + Bytes(100, 'x')), 0);
  EXPECT_EQ(error_of(post + "Content-Length: 101\r\n\r\n"), 413);
  const Bytes chunked = post + "Transfer-Encoding: chunked\r\n\r\n";
  EXPECT_EQ(error_of(chunked + "32\r\n" + Bytes(50, 'x') + "\r\n33\r\n"), 413);
  EXPECT_EQ(error_of(chunked + "1;" + Bytes(200, 'x')), 431);
  EXPECT_EQ(error_of(chunked + "0\r\nA: " + Bytes(200, 'x')), 431);
}

RC_GTEST_PROP(RequestReader, PiecesDoNotMatter, ()) {
  const auto bodies = *rc::gen::container<std::vector<Bytes>>(rc::gen::string<Bytes>());
  Bytes bytes;
  for (const Bytes& body : bodies) {
    bytes += "PUT / HTTP/1.1\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }
  RequestReader reader(kSmall);
  std::vector<Bytes> read;
  while (!bytes.empty()) {
    const auto size = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
    reader.receive(bytes.substr(0, size));
    bytes.erase(0, size);
    while (std::optional<Request> request = reader.next()) read.push_back(request->body);
  }
  RC_ASSERT(read == bodies);
}

}  // namespace
}  // namespace plumbline::http1
