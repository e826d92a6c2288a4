#include "sim/linux/protocol/note_encoding.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace plumbline::supervisor {
namespace {

struct Bare {};
struct Part {
  int number;
  std::string name;
  bool operator==(const Part&) const = default;
};
struct Whole {
  std::optional<long> limit;
  std::vector<Part> parts;
  std::string bytes;
  bool operator==(const Whole&) const = default;
};
using Notes = Vocabulary<Note::Topic::kFiles, Bare, Whole>;

TEST(NoteEncoding, NestedFieldsReturnUnchanged) {
  const Whole whole{7, {{1, "a"}, {-2, ""}}, std::string("x\0y", 3)};
  EXPECT_EQ(std::get<Whole>(Notes::decode(Notes::encode(whole))), whole);
}

TEST(NoteEncoding, ANoteHasOneKindOfOneTopic) {
  const Note note = Notes::encode(Bare{});
  EXPECT_TRUE(Notes::holds<Bare>(note));
  EXPECT_FALSE(Notes::holds<Whole>(note));
  EXPECT_FALSE((Vocabulary<Note::Topic::kSockets, Bare>::holds<Bare>(note)));
}

}  // namespace
}  // namespace plumbline::supervisor
