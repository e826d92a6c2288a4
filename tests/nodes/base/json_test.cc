#include "nodes/base/json/json.h"

#include <gtest/gtest.h>

namespace plumbline {
namespace {

TEST(JsonText, OnlyTheOrderedTypeKeepsTheOrderOfMembers) {
  const std::string text = R"({"b":1,"a":2})";
  EXPECT_TRUE(is_json_text(text));
  EXPECT_EQ(dump_json(parse_json_text<nlohmann::ordered_json>(text)), text);
  EXPECT_EQ(dump_json(parse_json_text(text)), R"({"a":2,"b":1})");
}

TEST(JsonText, BadSyntaxIsDiscardedOrThrown) {
  EXPECT_FALSE(is_json_text("{"));
  EXPECT_TRUE(parse_json_text("{").is_discarded());
  EXPECT_THROW(parse_json_or_throw("{"), nlohmann::json::parse_error);
}

TEST(JsonText, OnlyTheLossyFormReplacesBytesThatAreNotUtf8) {
  const nlohmann::json value = "\xff";
  EXPECT_EQ(dump_json_lossy(value), "\"\xef\xbf\xbd\"");
  EXPECT_THROW(dump_json(value), nlohmann::json::type_error);
}

}  // namespace
}  // namespace plumbline
