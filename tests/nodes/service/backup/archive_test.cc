#include "nodes/service/backup/archive.h"

#include <gtest/gtest.h>

#include <vector>

namespace plumbline::backup {
namespace {

using Records = std::vector<std::pair<Bytes, Bytes>>;

Bytes file_of(const Records& records) {
  Bytes file;
  Writer writer("map", [&file](BytesView block) { return !file.append(block).empty(); });
  for (const auto& [key, value] : records) writer.add(key, value);
  writer.finish();
  return file;
}

Result<Records> parse(BytesView file, std::size_t piece = 7, const char* store = "map") {
  Records records;
  Parser parser(store, [&records](BytesView key, BytesView value) {
    records.emplace_back(key, value);
    return Status();
  });
  for (std::size_t at = 0; at < file.size(); at += piece) {
    if (const Status fed = parser.feed(file.substr(at, piece)); !fed) return fed.error();
  }
  if (const auto ended = parser.finish(); !ended) return ended.error();
  return records;
}

TEST(Archive, RecordsReturnInPiecesOfAnySize) {
  const Records many{{"", ""}, {"a", Bytes(70'000, '\n')}, {Bytes(1, '\0'), "b"}};
  for (const Records& records : {Records(), many}) {
    for (const std::size_t piece : {1U, 9U, 1'000'000U})
      EXPECT_EQ(*parse(file_of(records), piece), records);
  }
}

TEST(Archive, EachCutAndEachChangedBitIsRefused) {
  const Bytes file = file_of({{"color", "blue"}, {"size", "9"}});
  for (std::size_t bit = 0; bit < 8 * file.size(); ++bit) {
    Bytes changed = file;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(parse(changed)) << bit;
    EXPECT_FALSE(parse(file.substr(0, bit / 8))) << bit;
  }
  EXPECT_FALSE(parse(file + file));
}

TEST(Archive, MissingBlockIsRefused) {
  const Bytes large(70'000, 'v');
  const Bytes file = file_of({{"a", large}, {"b", large}});
  const std::size_t block = file_of({{"a", large}}).size() - file_of({}).size();
  for (const std::size_t before : {0U, 1U})
    EXPECT_FALSE(parse(Bytes(file).erase(file.find('\n') + 1 + before * block, block), 999));
}

TEST(Archive, RefusalNamesTheCause) {
  const auto has = [](const Result<Records>& parsed, const char* words) {
    return parsed.error().detail.find(words) != std::string::npos;
  };
  EXPECT_TRUE(has(parse(file_of({}), 1, "ring"), "of the kind map, not ring"));
  EXPECT_TRUE(has(parse("plumbline backup 2 map\n"), "another version"));
  EXPECT_TRUE(has(parse(R"({"key":"a","value":"b"})"), "no backup"));
  EXPECT_TRUE(has(parse("plumbline backup 1 map\n"), "incomplete"));
}

}  // namespace
}  // namespace plumbline::backup
