#include "network/http1/events.h"

#include <gtest/gtest.h>

#include <vector>

namespace plumbline::http1 {
namespace {

constexpr std::size_t kEventBytesMax = 100;

struct Case {
  const char* name;
  Bytes bytes;
  std::vector<ServerEvent> events;
};

std::vector<ServerEvent> read_in_pieces(BytesView bytes, std::size_t piece) {
  EventReader reader(kEventBytesMax);
  std::vector<ServerEvent> events;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    reader.receive(bytes.substr(0, piece));
    while (auto event = reader.next()) events.push_back(*std::move(event));
  }
  return events;
}

TEST(EventReaderTest, ReadsWhatBrowsersRead) {
  const std::vector<Case> cases = {
      {"one event", "event: kv\nid: 7\ndata: {}\n\n", {{"kv", "{}", "7"}}},
      {"several lines", "data: a\ndata\ndata:b\n\n", {{"", "a\n\nb", {}}}},
      {"all line ends",
       "data: a\r\n\r\ndata: b\r\rdata: c\n\n",
       {{"", "a", {}}, {"", "b", {}}, {"", "c", {}}}},
      {"comments and unknown fields", ": hello\nretry: 5\nother\ndata: a\n\n", {{"", "a", {}}}},
      {"no data, no event", "event: kv\n\ndata: a\n\n", {{"", "a", {}}}},
      {"an id without data", "id: 3\n\ndata: a\n\n", {{"", "a", "3"}}},
      {"an incomplete event", "data: a\n\ndata: b\n", {{"", "a", {}}}},
  };
  for (const Case& one : cases) {
    for (std::size_t piece = 1; piece <= one.bytes.size(); ++piece) {
      EXPECT_EQ(read_in_pieces(one.bytes, piece), one.events) << one.name << ", " << piece;
    }
  }
}

TEST(EventReaderTest, ReadsWhatWasEncoded) {
  const std::vector<ServerEvent> events = {
      {"kv", "two\nlines", "12"}, {"", "", {}}, {"synced", " leading space", "13"}};
  Bytes bytes;
  for (const ServerEvent& event : events) bytes += encode(event);
  EXPECT_EQ(read_in_pieces(bytes, 1), events);
}

TEST(EventReaderTest, StopsAtAnEndlessEvent) {
  for (const char* line : {"data: 0123456789\n", "0123456789"}) {
    EventReader reader(kEventBytesMax);
    for (std::size_t i = 0; i < kEventBytesMax; ++i) {
      reader.receive(line);
      EXPECT_EQ(reader.next(), std::nullopt);
    }
    EXPECT_TRUE(reader.failed());
    reader.receive("\n\n");
    EXPECT_EQ(reader.next(), std::nullopt);
  }
}

}  // namespace
}  // namespace plumbline::http1
