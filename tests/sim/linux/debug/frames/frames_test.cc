#include "sim/linux/debug/frames/frames.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/disk/writers.h"
#include "sim/linux/debug/frames/printed.h"
#include "sim/linux/debug/frames/readable.h"
#include "sim/linux/debug/symbols/source_lines.h"

namespace plumbline::frames {
namespace {

constexpr const char* kGoPanic = R"(2024/01/01 serving
panic: runtime error: index out of range [3] with length 1 [recovered]

goroutine 7 gp=0xc0 m=0 mp=0x5 [running]:
panic({0x4a, 0xc0})
	/usr/lib/go/src/runtime/panic.go:884 +0x212
example.com/db/wal.(*Log).read(...)
	/src/wal/log.go:12
main.serve({0x4c, 0x1})
	/src/main.go:30 +0x1d
created by main.main
	/src/main.go:44 +0x5

goroutine 1 [IO wait, 3 minutes]:
main.main()
	/src/main.go:41 +0x9
)";

constexpr const char* kJavaException =
    R"(Exception in thread "main" java.lang.RuntimeException: cannot start
	at org.db.Main.main(Main.java:9)
Caused by: java.io.EOFException
	at java.base/java.io.DataInputStream.readInt(DataInputStream.java:397)
	at org.db.Log.read(Log.java:51)
	... 1 more
)";

constexpr const char* kTraceback = R"(Traceback (most recent call last):
  File "/srv/node.py", line 9, in <module>
    handle()
  File "/srv/node.py", line 4, in handle
    {}[1]
    ~~^^^
KeyError: 1
)";

std::string fingerprint_in(const std::string& log) {
  const Stacks found = read_final_stack(log);
  return found.empty() ? "none" : found[0].cause.empty() ? "no cause" : fingerprint_of(found[0]);
}

TEST(PrintedStacks, EachRuntimeGivesItsCauseAndItsOwnFrames) {
  EXPECT_EQ(fingerprint_in(kGoPanic), "panic in wal.Log.read,main.serve");
  EXPECT_EQ(fingerprint_in(kJavaException), "java.io.EOFException in org.db.Log.read");
  EXPECT_EQ(fingerprint_in(kTraceback), "KeyError in handle,module");
  EXPECT_EQ(brief_text(read_final_stack(kTraceback)),
            "a traceback: KeyError: 1\n  handle (node.py:4)\n  <module> (node.py:9)\n");
  EXPECT_EQ(brief_text(read_final_stack("Error: x\n    at f (/a/b.js:1:2)\n    at node:main:3\n")),
            "an exception: Error: x\n  f (b.js:1:2)\n");
}

TEST(PrintedStacks, FurtherLinesAndWindowsLineEndsKeepTheFingerprint) {
  for (const std::string log : {kGoPanic, kJavaException, kTraceback}) {
    std::string longer = "debug: a\n" + log + "debug: Error: closing\n";
    for (std::size_t at = 0; (at = longer.find('\n', at)) != std::string::npos; at += 2)
      longer.insert(at, "\r");
    EXPECT_EQ(fingerprint_in(longer), fingerprint_in(log));
  }
}

TEST(PrintedStacks, PanicIsFoundBeforeALongDump) {
  std::string log = kGoPanic;
  for (int i = 0; i < 1'000; ++i) log += "\ngoroutine 9 [select]:\nmain.idle()\n\t/a.go:1\n";
  EXPECT_EQ(fingerprint_in(log), fingerprint_in(kGoPanic));
}

TEST(PrintedStacks, CaughtExceptionIsNoCause) {
  const std::string caught = "java.io.IOException: reset\n\tat org.db.Peer.send(Peer.java:3)\n";
  EXPECT_EQ(fingerprint_in(caught), "no cause");
  EXPECT_EQ(fingerprint_in(caught + std::string(50, '\n')), "none");
  EXPECT_EQ(fingerprint_in(kJavaException + caught), fingerprint_in(kJavaException));
  EXPECT_EQ(fingerprint_in("http: panic serving\ngoroutine 3 [running]:\nmain.f()\n\t/a.go:1\n"),
            "none");
}

TEST(Fingerprints, FunctionsThatReportFailuresDoNotCount) {
  const Stack stack{
      "", "", {{"abort", "", "", true}, {"db_panic"}, {"a"}, {"b"}, {"c"}, {"d"}}, "SIGABRT"};
  EXPECT_EQ(fingerprint_of(stack), "SIGABRT in db_panic,a,b,c");
  EXPECT_EQ(fingerprint_of({"", "", {{"", "", "db+0x12"}}, "SIGBUS"}), "SIGBUS in db+0x12");
}

TEST(Fingerprints, NamesLackWhatChangesWithTheCompiler) {
  using symbols::short_name;
  EXPECT_EQ(short_name("flush.isra.0.cold"), "flush");
  EXPECT_EQ(short_name("void db::Log::append<std::pair<int, int> >(int) const"), "db::Log::append");
  EXPECT_EQ(short_name("(anonymous namespace)::sync(int) [clone .part.0]"), "sync");
  EXPECT_EQ(short_name("db::(anonymous namespace)::sync(int)"), "db::sync");
  EXPECT_EQ(short_name("db::Key::operator<(db::Key const&) const"), "db::Key::operator");
  EXPECT_EQ(short_name("db::wal::append::h0123456789abcdef"), "db::wal::append");
  EXPECT_EQ(short_name("main.(*store).answer"), "main.(*store).answer");
}

TEST(Writers, InterpreterIsOneFrame) {
  EXPECT_EQ(chain_text({{"write", "", "libc.so.6+0x1", true}, {"", "", "python3.11+0x2"}, {"f"}}),
            "the interpreter of Python");
  EXPECT_EQ(chain_text({{"put", "db.c:3"}, {"", "", "python3.11+0x2"}}),
            "put (db.c:3) < python3.11+0x2");
}

TEST(Writers, EachByteHasItsLastWriter) {
  sim::Writers writers;
  writers.note_bytes(1, 10, 40, "by a");
  writers.note_bytes(1, 20, 30, "by b");
  EXPECT_EQ(writers.describe_bytes(1, 20, 30), "; written by b");
  EXPECT_EQ(writers.describe_bytes(1, 30, 99), "; written by a");
  EXPECT_EQ(writers.describe_bytes(1, 0, 99), "; written by a; and by b");
  EXPECT_EQ(writers.describe_bytes(1, 0, 10) + writers.describe_bytes(2, 0, 99), "");
}

TEST(Frames, NamesOfRustAreDecodedForReaders) {
  const Frame sleep = for_reader({"_RNvNtNtCsjrHSEGnQ3l9_3std6thread9functions5sleep"});
  EXPECT_EQ(sleep.function, "std::thread::functions::sleep");
  EXPECT_TRUE(sleep.is_of_runtime);
  const Frame closure = for_reader({"bank::main::_$u7b$$u7b$closure$u7d$$u7d$"});
  EXPECT_EQ(closure.function, "bank::main::{{closure}}");
  EXPECT_FALSE(closure.is_of_runtime);
  EXPECT_TRUE(for_reader({"_$LT$core..ops..range..Range$LT$T$GT$$GT$::next"}).is_of_runtime);
}

}  // namespace
}  // namespace plumbline::frames
