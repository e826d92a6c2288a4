// What every state machine shares: client sessions and their bytes, and states that are copied as a
// whole.

#include "nodes/machine/machine.h"

#include <gtest/gtest.h>

#include <string>

#include "nodes/fiber/fiber.h"
#include "nodes/machine/sessions.h"
#include "tests/nodes/machine/session_bytes.h"

namespace plumbline::machine {
namespace {

Answer made(std::uint64_t revision) {
  return {.revision = Revision(revision), .value = "v" + std::to_string(revision)};
}

Attempt attempt(SessionId session, std::uint64_t sequence, std::uint64_t first_unfinished = 1) {
  return {.session = session,
          .sequence = Sequence(sequence),
          .first_unfinished = Sequence(first_unfinished)};
}

// Two sessions with answers, one without.
Sessions some_sessions() {
  Sessions sessions;
  const SessionId first = sessions.open(LogIndex(1), 0);
  const SessionId second = sessions.open(LogIndex(2), 100);
  sessions.open(LogIndex(3), 0);
  for (std::uint64_t i = 1; i <= 3; ++i) {
    sessions.answer_once(LogIndex(3 + i), attempt(first, i), [&] { return made(i); });
  }
  sessions.answer_once(LogIndex(7), attempt(second, 1), [] { return Answer{}; });
  return sessions;
}

// R-raft-25.
TEST(Sessions, RepeatedCommandIsAnsweredAgainAndNotExecuted) {
  Sessions sessions;
  const SessionId session = sessions.open(LogIndex(1), 0);
  int executed = 0;
  const auto execute = [&] { return made(++executed); };
  for (std::uint64_t index = 2; index < 5; ++index) {
    EXPECT_EQ(sessions.answer_once(LogIndex(index), attempt(session, 1), execute), made(1));
  }
  EXPECT_EQ(sessions.answer_once(LogIndex(5), attempt(session, 2, 2), execute), made(2));
  EXPECT_EQ(executed, 2);
  EXPECT_EQ(sessions.answer_once(LogIndex(6), attempt(session, 1, 2), execute), std::nullopt)
      << "its client had finished it";
  EXPECT_EQ(sessions.answer_once(LogIndex(7), attempt(SessionId(9), 1), execute), std::nullopt);
  EXPECT_EQ(executed, 2);
}

TEST(Sessions, ComeBackFromTheirBytes) {
  const Sessions sessions = some_sessions();
  const Bytes bytes = encode_sessions(sessions);
  EXPECT_EQ(bytes.size(), sessions.encoded_bytes());
  Sessions loaded;
  ASSERT_TRUE(decode_sessions(loaded, bytes).ok());
  EXPECT_EQ(loaded.all(), sessions.all());
  EXPECT_EQ(encode_sessions(loaded), bytes);
}

TEST(Sessions, KeepTheirOwners) {
  Sessions sessions;
  const SessionId owned = sessions.open(LogIndex(1), 0, 77);
  sessions.answer_once(LogIndex(2), attempt(owned, 1), [] { return made(1); });
  const Bytes bytes = encode_sessions(sessions);
  EXPECT_EQ(bytes.size(), sessions.encoded_bytes());
  Sessions loaded;
  ASSERT_TRUE(decode_sessions(loaded, bytes).ok());
  EXPECT_EQ(loaded.all(), sessions.all());
  EXPECT_EQ(loaded.owner_of(owned), 77U);
  for (std::size_t length = 1; length < bytes.size(); ++length) {
    Sessions cut;
    EXPECT_FALSE(decode_sessions(cut, bytes.substr(0, length)).ok()) << length;
  }
}

TEST(Sessions, BytesThatAreCutShortAreRefused) {
  const Bytes bytes = encode_sessions(some_sessions());
  std::size_t whole = 0;  // cuts between two sessions leave whole ones
  for (std::size_t length = 1; length < bytes.size(); ++length) {
    Sessions loaded;
    if (decode_sessions(loaded, BytesView(bytes).substr(0, length)).ok()) ++whole;
  }
  EXPECT_EQ(whole, 2U);
}

TEST(Sessions, OneOutOfOrderIsRefused) {
  const Bytes bytes = encode_sessions(some_sessions());
  Sessions loaded;
  const Status twice = decode_sessions(loaded, bytes + bytes);
  ASSERT_FALSE(twice.ok());
  EXPECT_EQ(twice.error().code, Errc::kCorrupt);
}

TEST(Copied, IsReadInPiecesOfAnySize) {
  const auto capture = copied("0123456789");
  EXPECT_FALSE(capture->is_checkpoint());
  EXPECT_EQ(capture->bytes(), 10U);
  EXPECT_EQ(*capture->read(Yield::never(), 3, 4), "3456");
  EXPECT_EQ(*capture->read(Yield::never(), 8, 4), "89");
  EXPECT_EQ(*read_all(Yield::never(), *capture), "0123456789");
}

}  // namespace
}  // namespace plumbline::machine
