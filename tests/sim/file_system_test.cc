#include "sim/file_system.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>

#include "tests/sim/script_node.h"

namespace plumbline::sim {
namespace {

using Outcomes = std::set<std::string>;

struct Mounted {
  FileSystem files;
  World& world;
  Yield& yield;
  Simulation& simulation;

  Name put(const std::string& path, const std::string& bytes) {
    Name file = files.create(path, /*is_directory=*/false);
    files.write(file, path, 0, bytes);
    return file;
  }
  Name put_synced(const std::string& path, const std::string& bytes) {
    Name file = put(path, bytes);
    EXPECT_TRUE(files.sync(yield, file, path, /*is_data_only=*/true).ok());
    return file;
  }
  void let_pass(Duration time) { world.tasks.sleep_until(yield, world.clock.now() + time); }
};

// Such as "f:2a1b " for a file f with the bytes "aab".
std::string describe_files(const DiskState& disk) {
  std::string text;
  for (const auto& [path, name] : disk.names()) {
    std::string bytes(name.file ? name.file->size() : 0, '?');
    if (name.file) name.file->read(0, bytes);
    text += path + ":";
    for (std::size_t at = 0, end = 0; at < bytes.size(); at = end) {
      end = std::min(bytes.find_first_not_of(bytes[at], at), bytes.size());
      text += std::to_string(end - at) + (bytes[at] == 0 ? '_' : bytes[at]);
    }
    text += " ";
  }
  return text;
}

Outcomes after_power_loss(const std::function<void(Mounted&)>& work) {
  Outcomes outcomes;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Simulation simulation({.seed = seed});
    add_started(simulation, 1, [&](World& world) {
      world.tasks.spawn("work", [&](Yield& yield) {
        Mounted mounted{FileSystem(world), world, yield, simulation};
        work(mounted);
      });
    });
    simulation.run_for(seconds(100));
    simulation.power_loss(kOne);
    outcomes.insert(describe_files(simulation.disk(kOne)));
  }
  return outcomes;
}

TEST(FileSystem, AppendedBytesSurviveAsAPrefixWithoutHoles) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", "aa"), "f", 2, std::string(9000, 'b'));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:2a ", "f:2a4094b ", "f:2a8190b ", "f:2a9000b "}));
}

TEST(FileSystem, OverwrittenSectorsSurviveWholeAndInAnyOrder) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", std::string(600, 'a')), "f", 0, std::string(600, 'b'));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:600a ", "f:512a88b ", "f:512b88a ", "f:600b "}));
}

TEST(FileSystem, NamesSurviveInTheirOrder) {
  const auto work = [](Mounted& m) {
    m.files.create("d", /*is_directory=*/true);
    m.put("d/f", "");
    m.files.rename("d", "e");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"", "d: ", "d: d/f: ", "e: e/f: "}));
}

TEST(FileSystem, AnAppendSurvivesOnlyWithTheNamesBeforeIt) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    m.put("g", "");
    m.files.write(file, "f", 1, "b");
    m.simulation.crash_in_disk_call(kOne, CrashKind::kPower);
    static_cast<void>(m.files.sync(m.yield, file, "f", /*is_data_only=*/true));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1a g: ", "f:1a1b g: "}));
}

TEST(FileSystem, ASyncThatFillsAHoleCommitsAllNames) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "");
    m.files.resize(file, "f", 9);
    m.put("g", "");
    m.files.write(file, "f", 0, "b");
    EXPECT_TRUE(m.files.sync(m.yield, file, "f", /*is_data_only=*/true).ok());
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:1b8_ g: "});
}

TEST(FileSystem, AReplacedFileIsOldOrNewButNeverEmpty) {
  const auto work = [](Mounted& m) {
    m.put_synced("f", "a");
    m.put("t", "b");
    m.files.rename("t", "f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1a t:1b ", "f:1b "}));
}

TEST(FileSystem, ASyncOfOverwrittenDataCommitsNoNames) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    m.put("g", "");
    m.files.write(file, "f", 0, "b");
    EXPECT_TRUE(m.files.sync(m.yield, file, "f", /*is_data_only=*/true).ok());
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1b ", "f:1b g: "}));
}

TEST(FileSystem, BytesThatWereCutOffDuringASyncDoNotReturn) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", std::string(9000, 'a'));
    m.world.tasks.spawn("cut", [&](Yield&) {
      m.files.resize(file, "f", 3);
      m.files.resize(file, "f", 5000);
    });
    EXPECT_TRUE(m.files.sync(m.yield, file, "f", /*is_data_only=*/false).ok());
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:3a4997_ "});
}

TEST(FileSystem, WriteBackSavesAllNamesAndOldBytes) {
  const auto work = [](Mounted& m) {
    m.put("f", "a");
    m.let_pass(FileSystem::kDirtyMax);
    m.put("g", "b");
    m.files.write_back();
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a g: ", "f:1a g:1b "}));
}

TEST(FileSystem, ASecondSyncDoesNotRepairAFailedOne) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "a");
    m.simulation.set_disk_faults(kOne, {.sync_error_ppm = 1'000'000});
    EXPECT_FALSE(m.files.sync(m.yield, file, "f", /*is_data_only=*/false).ok());
    EXPECT_TRUE(m.files.sync(m.yield, file, "f", /*is_data_only=*/false).ok());
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1_ ", "f:1a "}));
}

}  // namespace
}  // namespace plumbline::sim
