#include "sim/disk/file_system.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sim/disk/crash_cases.h"
#include "sim/disk/crash_states.h"
#include "tests/sim/script_node.h"

namespace plumbline::sim {
namespace {

using Outcomes = std::set<std::string>;

constexpr FileSystem::Scope kData{.is_data_only = true};

struct Mounted {
  FileSystem files;
  World& world;
  Yield& yield;
  Simulation& simulation;

  Name put(const std::string& path, const std::string& bytes) {
    Name file = files.create(path, /*is_directory=*/false);
    if (!bytes.empty()) files.write(file, path, 0, bytes);
    return file;
  }
  Name put_synced(const std::string& path, const std::string& bytes) {
    Name file = put(path, bytes);
    files.sync_all(yield);
    return file;
  }
  void sync(const std::string& path, FileSystem::Scope scope = {}) {
    const Name name = path.empty() ? Name{} : files.state().names().at(path);
    EXPECT_TRUE(files.sync(yield, name, path, scope).ok());
  }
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

using Work = std::function<void(Mounted&)>;

void run_work(Simulation& simulation, const Work& work) {
  add_started(simulation, 1, [&](World& world) {
    world.tasks.spawn("work", [&](Yield& yield) {
      Mounted mounted{FileSystem(world), world, yield, simulation};
      work(mounted);
    });
  });
  simulation.run_for(seconds(1000));
}

Outcomes drawn_outcomes(const Work& work, FileSystemRules rules = FileSystemRules::kLinux) {
  Outcomes outcomes;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    Simulation simulation({.seed = seed, .disk = {.file_system = rules}});
    run_work(simulation, work);
    simulation.power_loss(kOne);
    outcomes.insert(describe_files(simulation.disk(kOne)));
  }
  return outcomes;
}

Outcomes all_outcomes(const Work& work, FileSystemRules rules) {
  Simulation simulation({.disk = {.file_system = rules}});
  run_work(simulation, work);
  Outcomes outcomes;
  for_each_crash_state(simulation.disk(kOne), [&](const DiskState& disk) {
    outcomes.insert(describe_files(disk));
    return true;
  });
  return outcomes;
}

Outcomes under_posix(const Work& work) { return all_outcomes(work, FileSystemRules::kPosix); }

// Seeds reach each of them.
Outcomes after_power_loss(const Work& work) {
  Outcomes outcomes = all_outcomes(work, FileSystemRules::kLinux);
  EXPECT_EQ(drawn_outcomes(work), outcomes);
  return outcomes;
}

TEST(FileSystem, ASizeCanSurviveWithoutItsBytes) {
  const auto work = [](Mounted& m) { m.files.write(m.put_synced("f", "aa"), "f", 2, "bbb"); };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:2a ", "f:2a3_ ", "f:2a3b "}));
}

TEST(FileSystem, AnAppendCanEndAtTheBorderOfAPage) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", std::string(4090, 'a')), "f", 4090, std::string(10, 'b'));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4090a ", "f:4090a6_ ", "f:4090a6b ", "f:4090a10_ ",
                                              "f:4090a6b4_ ", "f:4090a6_4b ", "f:4090a10b "}));
}

TEST(FileSystem, OverwrittenSectorsSurviveWholeAndInAnyOrder) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", std::string(600, 'a')), "f", 0, std::string(600, 'b'));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:600a ", "f:512a88b ", "f:512b88a ", "f:600b "}));
}

TEST(FileSystem, ASectorCanKeepAnyOfItsVersions) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    for (const char* bytes : {"b", "c"}) m.files.write(file, "f", 0, bytes);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1b ", "f:1c "}));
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
    static_cast<void>(m.files.sync(m.yield, file, "f", kData));
  };
  EXPECT_EQ(drawn_outcomes(work), (Outcomes{"f:1a ", "f:1a g: ", "f:1a1_ g: ", "f:1a1b g: "}));
}

TEST(FileSystem, ASyncThatFillsAHoleCommitsOnlyTheNamesBeforeTheWrite) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "");
    m.files.resize(file, "f", 9);
    m.put("g", "");
    m.files.write(file, "f", 0, "b");
    m.put("h", "");
    m.sync("f", kData);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1b8_ g: ", "f:1b8_ g: h: "}));
}

TEST(FileSystem, ARenameFlushesNothing) {
  const auto work = [](Mounted& m) {
    m.put_synced("f", "a");
    m.put("t", "b");
    m.files.rename("t", "f");
    m.sync("");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f: ", "f:1_ ", "f:1b "}));
}

TEST(FileSystem, ASyncedFileReplacesAnotherWhole) {
  const auto work = [](Mounted& m) {
    m.put_synced("f", "a");
    m.put("t", "b");
    m.sync("t", kData);
    m.files.rename("t", "f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a t:1b ", "f:1b "}));
  EXPECT_EQ(under_posix(work), (Outcomes{"f:1a ", "f:1a t:1b ", "f:1b "}));
}

TEST(FileSystem, ASyncOfOverwrittenDataCommitsNoNames) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    m.put("g", "");
    m.files.write(file, "f", 0, "b");
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1b ", "f:1b g: "}));
}

TEST(FileSystem, OnlyAFullSyncCommitsTheRenameOfItsFile) {
  const auto work = [](FileSystem::Scope scope) {
    return [scope](Mounted& m) {
      m.put_synced("f", "a");
      m.files.rename("f", "g");
      m.sync("g", scope);
    };
  };
  EXPECT_EQ(after_power_loss(work(kData)), (Outcomes{"f:1a ", "g:1a "}));
  EXPECT_EQ(after_power_loss(work({})), Outcomes{"g:1a "});
  EXPECT_EQ(under_posix(work({})), (Outcomes{"f:1a ", "g:1a "}));
}

TEST(FileSystem, ASyncOfAFolderCommitsNoLaterChangeElsewhere) {
  const auto work = [](Mounted& m) {
    m.files.create("d", /*is_directory=*/true);
    m.put("d/f", "");
    m.put("g", "");
    m.sync("d");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"d: d/f: ", "d: d/f: g: "}));
  EXPECT_EQ(under_posix(work), (Outcomes{"", "g: ", "d: d/f: ", "d: d/f: g: "}));
}

TEST(FileSystem, ASyncOfARangeLeavesOtherPagesUnsynced) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", std::string(4097, 'a'));
    m.files.write(file, "f", 4095, "bb");
    m.sync("f", {.is_data_only = true, .from = 4096, .to = 4097});
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4096a1b ", "f:4095a2b "}));
}

TEST(FileSystem, ATruncationIsLostWholeOrSurvivesWhole) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "aaa");
    m.files.resize(file, "f", 0);
    m.files.write(file, "f", 0, "b");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:3a ", "f: ", "f:1_ ", "f:1b "}));
  EXPECT_TRUE(under_posix(work).contains("f:1a "));
}

TEST(FileSystem, AllocatingSpaceCommitsNoRemoval) {
  const auto work = [](Mounted& m) {
    m.put("f", "a");
    const Name other = m.put_synced("g", "");
    m.files.remove("f");
    m.files.allocate(other, "g", 9);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a g: ", "g: ", "g:9_ "}));
}

TEST(FileSystem, AFileWithoutANameIsNotSyncedByItsLink) {
  const auto work = [](Mounted& m) {
    m.files.link("f", m.put("", "a"));
    m.sync("");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f: ", "f:1_ ", "f:1a "}));
}

TEST(FileSystem, AnExchangeOfNamesIsOneChange) {
  const auto work = [](Mounted& m) {
    m.files.create("d", /*is_directory=*/true);
    m.put("d/x", "b");
    m.put_synced("f", "a");
    m.files.rename("d", "f", /*is_exchange=*/true);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"d: d/x:1b f:1a ", "d:1a f: f/x:1b "}));
}

TEST(FileSystem, AMovedEndIsOldOrNew) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", std::string(4096, 'a') + "bb");
    m.files.replace_end(file, "f", 0, 2, {{0, "bb"}});
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4096a2b ", "f:2b "}));
}

TEST(FileSystem, AModeCanBeLost) {
  Simulation simulation({});
  run_work(simulation, [](Mounted& m) {
    m.files.change_attributes(m.put_synced("f", ""), "f", {.mode = 0600});
  });
  std::set<std::uint32_t> modes;
  for_each_crash_state(simulation.disk(kOne), [&](const DiskState& disk) {
    modes.insert(disk.names().at("f").attributes->mode);
    return true;
  });
  EXPECT_EQ(modes, (std::set<std::uint32_t>{0, 0600}));
}

TEST(FileSystem, PagesThatWereCutOffDuringASyncDoNotReturn) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", std::string(9000, 'a'));
    m.world.tasks.spawn("cut", [&](Yield&) {
      m.files.resize(file, "f", 4096);
      m.files.resize(file, "f", 5000);
    });
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:4096a904_ "});
}

// XFS does this.
TEST(FileSystem, TheRestOfACutPageReturnsIfItIsNotSynced) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "aaa");
    m.files.resize(file, "f", 1);
    m.files.write(file, "f", 4096, "b");
    m.sync("f", {.is_data_only = true, .from = 4096, .to = 4097});
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a4095_1b ", "f:3a4093_1b "}));
}

TEST(FileSystem, ASyncOfARangeKeepsASizeThatACallHasSetButNotThatOfAnAppend) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "");
    m.files.resize(file, "f", 8192);
    m.files.write(file, "f", 8192, "b");
    m.sync("f", {.is_data_only = true, .from = 0, .to = 4096});
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:8192_ ", "f:8193_ ", "f:8192_1b "}));
}

TEST(FileSystem, AWriteDuringASyncBringsBackNoOlderBytes) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "a");
    m.files.write(file, "f", 0, "b");
    m.world.tasks.spawn("write", [&](Yield&) { m.files.write(file, "f", 0, "c"); });
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1b ", "f:1c "}));
}

TEST(FileSystem, BytesThatArriveDuringASyncAreNotCovered) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "a");
    m.world.tasks.spawn("append", [&](Yield&) { m.files.write(file, "f", 1, "b"); });
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1a1_ ", "f:1a1b "}));
}

TEST(FileSystem, WriteBackSavesWhatWasUnsyncedAtTheOneBefore) {
  const auto work = [](Mounted& m) {
    m.put("f", "a");
    m.files.write_back();
    m.put("g", "");
    m.files.write_back();
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1a g: "}));
}

TEST(FileSystem, ASecondSyncDoesNotRepairAFailedOne) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "a");
    m.simulation.set_disk_faults(kOne, {.sync_error_ppm = 1'000'000});
    EXPECT_FALSE(m.files.sync(m.yield, file, "f", {}).ok());
    m.sync("f");
  };
  EXPECT_EQ(drawn_outcomes(work), (Outcomes{"f: ", "f:1_ ", "f:1a "}));
}

void fail_sync(Mounted& m, const Name& file) {
  m.files.plan_failure({CallFailure::Kind::kSyncLosesAll, 0});
  EXPECT_FALSE(m.files.sync(m.yield, file, "f", {}).ok());
}

TEST(FileSystem, AWriteAfterAFailedSyncSavesTheRestOfItsPage) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", std::string(100, 'a'));
    m.files.write(file, "f", 100, std::string(1000, 'b'));
    fail_sync(m, file);
    m.files.write(file, "f", 1100, std::string(100, 'c'));
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:100a1000b100c "});
  EXPECT_TRUE(under_posix(work).contains("f:100a924_76b100c "));
}

TEST(FileSystem, AWriteDuringAFailedSyncSavesTheRestOfItsPage) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", std::string(512, 'a'));
    m.world.tasks.spawn("append", [&](Yield&) { m.files.write(file, "f", 512, "b"); });
    fail_sync(m, file);
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:512a1b "});
}

TEST(FileSystem, AWriteAfterAFailedSyncSavesNoOtherPage) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", std::string(4095, 'a'));
    m.files.write(file, "f", 4095, "b");
    fail_sync(m, file);
    m.files.write(file, "f", 4096, "c");
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4095a1_1c ", "f:4095a1b1c "}));
}

// XFS does this.
TEST(FileSystem, NoLaterSyncSavesTheSizeOfAFailedOne) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", std::string(4096, 'a'));
    m.files.write(file, "f", 4096, std::string(100, 'b'));
    fail_sync(m, file);
    m.sync("f");
    m.files.sync_all(m.yield);
    EXPECT_FALSE(m.files.needs_write_back());
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4096a ", "f:4096a100_ ", "f:4096a100b "}));
  EXPECT_TRUE(under_posix(work).contains("f:4096a "));
}

TEST(FileSystem, ASizeThatIsSetAfterAFailedSyncIsSavedByTheNext) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "a");
    fail_sync(m, file);
    m.files.resize(file, "f", 3);
    m.sync("f");
    m.sync("");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:3_ ", "f:1a2_ "}));
  EXPECT_EQ(under_posix(work), (Outcomes{"f:3_ ", "f:1a2_ "}));
}

TEST(FileSystem, AFailedSyncCommitsNoName) {
  const auto work = [](Mounted& m) { fail_sync(m, m.put("f", "a")); };
  EXPECT_TRUE(after_power_loss(work).contains(""));
}

TEST(FileSystem, AFailedSyncCanLeaveAnEarlierVersion) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    for (const char* bytes : {"b", "c"}) m.files.write(file, "f", 0, bytes);
    fail_sync(m, file);
    m.sync("f");
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:1a ", "f:1b ", "f:1c "}));
}

TEST(FileSystem, WhatWasReadAfterAnEvictionIsWhatSurvives) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "a");
    m.files.write(file, "f", 0, "b");
    fail_sync(m, file);
    m.files.evict(file, "f");
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:1a "});
}

TEST(FileSystem, TheFirstWriteToABlockSurvivesWholeOrNotAtAll) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", ""), "f", 0, std::string(1500, 'a'));
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f: ", "f:1500_ ", "f:1500a "}));
  EXPECT_TRUE(under_posix(work).contains("f:1024a476_ "));
}

TEST(FileSystem, TheSecondWriteToANewBlockCanBeTornButNeedsTheFirst) {
  const auto work = [](Mounted& m) {
    const Name file = m.put("f", "");
    m.files.resize(file, "f", 1024);
    m.sync("f");
    m.files.write(file, "f", 512, std::string(512, 'a'));
    m.files.write(file, "f", 0, std::string(1024, 'b'));
  };
  EXPECT_EQ(after_power_loss(work),
            (Outcomes{"f:1024_ ", "f:512_512a ", "f:512_512b ", "f:512b512a ", "f:1024b "}));
}

TEST(FileSystem, ANewBlockIsNotTornIfItsTruncationIsLost) {
  const auto work = [](Mounted& m) {
    const Name file = m.put_synced("f", "");
    m.files.write(file, "f", 0, std::string(600, 'a'));
    m.files.resize(file, "f", 0);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f: ", "f:600_ ", "f:600a "}));
}

// Overwrites the first sector of f twice.
Name overwrite_directly(Mounted& m) {
  m.put("g", "");
  Name file = m.put_synced("f", std::string(512, 'a'));
  for (const char letter : {'b', 'c'})
    m.files.write(file, "f", 0, std::string(512, letter), WriteMode::kDirect);
  return file;
}

TEST(FileSystem, TheSyncOfAnotherFileSavesADirectOverwrite) {
  const auto work = [](Mounted& m) {
    overwrite_directly(m);
    m.sync("g");
  };
  EXPECT_EQ(after_power_loss(work), Outcomes{"f:512c g: "});
  EXPECT_TRUE(under_posix(work).contains("f:512a g: "));
}

TEST(FileSystem, TheSyncOfAnotherFileSavesNoWriteThatItHasNotFlushed) {
  const auto during_sync = [](Mounted& m) {
    m.world.tasks.spawn("write", [&, file = overwrite_directly(m)](Yield&) {
      m.files.write(file, "f", 0, std::string(512, 'd'), WriteMode::kDirect);
    });
    m.sync("g");
  };
  const auto buffered = [](Mounted& m) {
    m.files.write(overwrite_directly(m), "f", 0, std::string(512, 'd'));
    m.sync("g");
  };
  for (const Work& work : {Work(during_sync), Work(buffered)})
    EXPECT_TRUE(all_outcomes(work, FileSystemRules::kLinux).contains("f:512c g: "));
}

TEST(FileSystem, APunchedBlockIsNotTorn) {
  const auto work = [](Mounted& m) {
    m.files.punch(m.put_synced("f", std::string(4097, 'a')), "f", 0, 4096);
  };
  EXPECT_EQ(after_power_loss(work), (Outcomes{"f:4097a ", "f:4096_1a "}));
}

TEST(FileSystem, UnderPosixTheEntriesOfARenamedFolderNeedItsOwnSync) {
  const auto work = [](const std::vector<std::string>& synced) {
    return [synced](Mounted& m) {
      m.files.create("d", /*is_directory=*/true);
      m.put("d/f", "");
      m.files.rename("d", "e");
      for (const std::string& folder : synced) m.sync(folder);
    };
  };
  EXPECT_EQ(under_posix(work({""})), (Outcomes{"e: ", "e: e/f: "}));
  EXPECT_EQ(under_posix(work({"", "e"})), Outcomes{"e: e/f: "});
  EXPECT_EQ(under_posix(work({"e", ""})), Outcomes{"e: e/f: "});
}

TEST(FileSystem, UnderPosixAFileCanEndAnywhere) {
  const auto work = [](Mounted& m) { m.files.write(m.put_synced("f", "a"), "f", 1, "bb"); };
  EXPECT_TRUE(drawn_outcomes(work, FileSystemRules::kPosix).contains("f:1a1b "));
  EXPECT_FALSE(after_power_loss(work).contains("f:1a1b "));
}

Outcomes listed_outcomes(const Work& work, FileSystemRules rules = FileSystemRules::kLinux) {
  Simulation simulation({.disk = {.file_system = rules}});
  run_work(simulation, work);
  Outcomes outcomes;
  for (const CrashCase& lost : list_crash_cases(simulation.disk(kOne))) {
    DiskState left = simulation.disk(kOne).copy();
    lose_unsynced(left, lost);
    EXPECT_TRUE(!outcomes.empty() || hash_files(left) == hash_files(simulation.disk(kOne)));
    outcomes.insert(describe_files(left));
  }
  return outcomes;
}

TEST(CrashCases, AnAppendIsCutTornAndHollowed) {
  const auto work = [](Mounted& m) {
    m.files.write(m.put_synced("f", std::string(3584, 'a')), "f", 3584, std::string(1536, 'b'));
  };
  Outcomes outcomes = {"f:3584a ",          "f:3584a1536_ ",     "f:3584a512b ",
                       "f:3584a512b1024_ ", "f:3584a512_1024b ", "f:3584a1536b "};
  EXPECT_EQ(listed_outcomes(work), outcomes);
  outcomes.insert("f:3584a1024b512_ ");  // torn within a new block
  EXPECT_EQ(listed_outcomes(work, FileSystemRules::kPosix), outcomes);
  const auto in_old_block = [](Mounted& m) {
    m.files.write(m.put_synced("f", "a"), "f", 1, std::string(1023, 'b'));
  };
  EXPECT_TRUE(listed_outcomes(in_old_block).contains("f:1a511b512_ "));
}

TEST(CrashCases, UnderPosixOneNameIsLostAlone) {
  const auto work = [](Mounted& m) {
    for (const char* path : {"a", "b"}) m.put(path, "");
  };
  EXPECT_EQ(listed_outcomes(work), (Outcomes{"", "a: ", "a: b: "}));
  EXPECT_EQ(listed_outcomes(work, FileSystemRules::kPosix), (Outcomes{"", "a: ", "b: ", "a: b: "}));
}

TEST(CrashCases, EachIsADiskThatTheRulesAllow) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const auto work = [seed](Mounted& m) {
      KeyedRandom random(seed);
      for (std::uint64_t step = 0; step < 7; ++step) {
        const auto below = [&](const char* what, std::uint64_t bound) {
          return random.below(Key(what).with(step), bound);
        };
        const std::string path(1, static_cast<char>('a' + below("file", 2)));
        const Names& names = m.files.state().names();
        const Name file = names.contains(path) ? names.at(path) : m.put(path, "");
        const std::uint64_t offset = 4000 * below("page", 2) + below("offset", 200);
        switch (below("call", 6)) {
          case 0: m.sync(path); break;
          case 1: m.files.rename(path, path == "a" ? "b" : "a"); break;
          case 2: m.files.resize(file, path, offset); break;
          default:
            m.files.write(file, path, offset, std::string(90, static_cast<char>('k' + step)));
        }
      }
    };
    EXPECT_TRUE(
        std::ranges::includes(all_outcomes(work, FileSystemRules::kLinux), listed_outcomes(work)))
        << seed;
  }
}

}  // namespace
}  // namespace plumbline::sim
