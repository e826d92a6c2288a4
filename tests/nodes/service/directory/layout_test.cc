#include "nodes/service/directory/layout.h"

#include <gtest/gtest.h>

#include <string_view>

namespace plumbline::directory {
namespace {

std::string_view kind_with_folder(std::string_view name) {
  const Layout* const layout = layout_with_folder(name);
  return layout == nullptr ? "none" : layout->store;
}

TEST(Layout, OnlyTheFolderOfAnEngineShowsTheKind) {
  EXPECT_EQ(kind_with_folder("namespaces"), "controller");
  EXPECT_EQ(kind_with_folder("backup"), "partition");
  EXPECT_EQ(kind_with_folder("copies-7"), "ring");
  EXPECT_EQ(kind_with_folder("log"), "none");
  EXPECT_EQ(kind_with_folder("state-2"), "none");
}

TEST(Layout, KindWithoutRowHasCommandOfItsName) {
  EXPECT_EQ(command_for("queue"), "plumbd queue");
  EXPECT_FALSE(layout_of("queue").is_kind_of_replica);
  EXPECT_EQ(command_for("mvcc"), "plumbd replica --store mvcc");
}

}  // namespace
}  // namespace plumbline::directory
