#include "sim/linux/inputs/inputs.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <vector>

#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::inputs {
namespace {

TEST(FolderView, OnlyWholePathsOfTheFolderMove) {
  const FolderView view{.real = "/new/ci/app", .shown = "/ci/app"};
  EXPECT_EQ(view.real_path("/ci/app/a"), "/new/ci/app/a");
  EXPECT_EQ(view.real_path("/ci/app/../lib"), "/ci/lib");
  EXPECT_EQ(view.real_path("/ci/apple"), "/ci/apple");
  EXPECT_EQ(view.with_real_paths("PATH=/ci/app/bin:/ci/app2:/old/ci/app:/ci/app"),
            "PATH=/new/ci/app/bin:/ci/app2:/old/ci/app:/new/ci/app");
}

TEST(WholeFile, TextIsDecodedAndBytesAreNot) {
  const std::string path = testing::TempDir() + "whole-file-" + std::to_string(::getpid());
  const std::string utf16("\xff\xfez\0\r\0\n\0", 8);
  std::ofstream(path) << utf16;
  EXPECT_EQ(bytes_of_file(path), utf16);
  EXPECT_EQ(text_of_small_file(path), "z\n");
  std::filesystem::remove(path);
  for (const std::string& unreadable : {path, testing::TempDir()}) {
    EXPECT_EQ(bytes_of_file(unreadable), "");
    EXPECT_EQ(text_of_small_file(unreadable), "");
  }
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

using Words = std::vector<std::string>;

TEST(Variables, OnlyWhatIsKnownToBeHarmlessIsRecorded) {
  const OwnFiles own{.text = "if bug == 'loses-tail': spinning()\nexport PW='hunter'\nsesame\n"};
  for (const char* one : {"URL=pg://me:word@host", "BUNDLE_GITHUB__COM=me", "A=\x1b", "PIN=123456",
                          "BUG=spin", "OTHER=hunter", "B=sesame", "PATH=/bin\x1b", "N=12ab"})
    EXPECT_TRUE(is_placeholder(as_recorded({one}, own).front())) << one;
  const Words harmless = {"PATH=/opt/python@3/bin",
                          "MODE=",
                          "BUNDLE_PATH=vendor",
                          "API_KEY=1",
                          "BUG=loses-tail",
                          "T=1.5ms",
                          "ON=True"};
  EXPECT_EQ(as_recorded(harmless, own), harmless);
}

TEST(Variables, AnEnvFileLosesItsQuotesAndComments) {
  EXPECT_EQ(
      parse_env_file("# A=0\nA=1 # one\r\n export B = 'x # \ny'\nC=\"a\\\"b\\n\"\nD\nE=\nF=\"open"),
      (Words{"A=1", "B=x # \ny", "C=a\"b\n", "E=", "F=\"open"}));
}

TEST(Secrets, AValueIsFoundInEachEscape) {
  const Secrets secrets({"A=<\"\\' \u00e9\U0001f600&/>"});
  for (const char* text :
       {R"(<\"\\' \u00e9\ud83d\ude00&\/>)",
        R"(\\u003c\\\"\\\\' \\u00e9\\ud83d\\ude00\\u0026/\\u003e)",
        "&lt;&quot;\\&#x27; &#233;&#x1F600;&amp;/&gt;", "%3C%22%5C%27+%C3%A9%F0%9F%98%80%26%2F%3E",
        R"(<"\'\'' \xc3\xa9\xf0\x9f\x98\x80&/>)"})
    EXPECT_EQ(secrets.mask(std::string("x") + text + "y"), "x${A}y") << text;
}

TEST(Secrets, PiecesAreMaskedUnlessTheyAreCommon) {
  const Secrets secrets(
      {"A=Xy7pQ2mm90kk", "URL=postgresql://me:pw4711@db/postgres", "B=/usr/bin/x"});
  EXPECT_EQ(secrets.mask(R"(Xy7pQ2 "Xy7p"... mm90kk pw4711)"), R"(${A} "${A}"... ${A} ${URL})");
  const std::string common = "postgres postgresql://other /usr/bin Xy7";
  EXPECT_EQ(secrets.mask(common), common);
}

TEST(Secrets, AWordIsMaskedOnlyAsAWholeAndNotInOurSentences) {
  const Secrets secrets({"BUG=spin", "ENGINE=files"});
  EXPECT_EQ(secrets.mask("spins spin \\nspin \x1b[1mspin"), "spins ${BUG} \\n${BUG} \x1b[1m${BUG}");
  EXPECT_EQ(secrets.mask_quoted(R"(thread "a spin" opens /files; files are read-only)"),
            R"(thread "a ${BUG}" opens /${ENGINE}; files are read-only)");
}

TEST(Secrets, ALogIsMaskedAfterEachByte) {
  use_secrets(Secrets({"A=Xy7pQ2mm90kk"}));
  LogMask mask;
  std::string log;
  std::string lines;
  for (const char c : std::string("a Xy7pQ2mm90kk\nb Xy7pQ2m")) lines += mask.append({&c, 1}, log);
  use_secrets({});
  EXPECT_EQ(log, "a ${A}\nb ${A}");
  EXPECT_EQ(lines, "a Xy7pQ2mm90kk\n");
}

}  // namespace
}  // namespace plumbline::inputs
