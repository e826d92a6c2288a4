#include "real/inputs/inputs.h"

#include <gtest/gtest.h>

#include "real/inputs/folder_view.h"
#include "real/inputs/variables.h"

namespace plumbline::real {
namespace {

TEST(FolderView, OnlyWholePathsOfTheFolderMove) {
  const FolderView view{.real = "/new/ci/app", .shown = "/ci/app"};
  EXPECT_EQ(view.real_path("/ci/app/a"), "/new/ci/app/a");
  EXPECT_EQ(view.real_path("/ci/app/../lib"), "/ci/lib");
  EXPECT_EQ(view.real_path("/ci/apple"), "/ci/apple");
  EXPECT_EQ(view.with_real_paths("PATH=/ci/app/bin:/ci/app2:/old/ci/app:/ci/app"),
            "PATH=/new/ci/app/bin:/ci/app2:/old/ci/app:/new/ci/app");
}

TEST(Inputs, PathsInTheFolderGetRelativeNames) {
  const Inputs given = {{"/no/app", 1}, {"/no/app/", 2}, {"/no/app/a", 3}, {"/no/apple", 4}};
  EXPECT_EQ(named_from("/no/app", given),
            Inputs({{".", 1}, {"./", 2}, {"./a", 3}, {"/no/apple", 4}}));
  EXPECT_EQ(named_from("/", given), given);
}

TEST(Inputs, FingerprintHasOnlyNamesAndContentsOfFiles) {
  const std::string plain = fingerprint_of_files({{"/bin/sh", 7}});
  EXPECT_EQ(fingerprint_of_files({{"/usr/bin/sh", 7},
                                  {"/bin/sh", 7},
                                  {"/opt/sh", kMissingInput},
                                  {"./", 9},
                                  {"the kernel", 9}}),
            plain);
  EXPECT_NE(fingerprint_of_files({{"/bin/sh", 8}}), plain);
  EXPECT_NE(fingerprint_of_files({{"/bin/ls", 7}}), plain);
}

TEST(Variables, SecretsAreNotRecorded) {
  for (const char* one : {"API_KEY=1", "URL=pg://me:word@host", "BUNDLE_GITHUB__COM=1", "A=\x1b"})
    EXPECT_FALSE(is_recordable(one)) << one;
  for (const char* one : {"PATH=/opt/python@3/bin", "MODE=", "BUNDLE_PATH=vendor"})
    EXPECT_TRUE(is_recordable(one)) << one;
}

}  // namespace
}  // namespace plumbline::real
