#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/disk/disk_state.h"
#include "sim/interceptor.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"

namespace plumbline::hosts {
namespace {

// All that a program can learn about the files, with the order of their names.
constexpr const char* kListFiles =
    "find . -printf '%p %y %m %U %G %n %s %l %T@ %D %i\\n'; find . -type f | xargs cksum";

class Files : public testing::Test, public sim::Interceptor {
 protected:
  static constexpr NodeId kServer{1}, kClient{9};

  void SetUp() override {
    if (const auto& need = probe_hosts(); !need.is_met) GTEST_SKIP() << need.remedy;
    const auto stop = [](NodeId, const std::string&, const std::string& text) { FAIL() << text; };
    auto all =
        Hosts::open(simulation, {.servers = 2, .host_folders = host_folders, .on_stop = stop});
    for (const NodeId node : {kServer, kClient})
      simulation.add_node(node, "n" + std::to_string(node.value),
                          [hosts = all.value()](World& world) { return hosts->boot(world); });
    simulation.set_interceptor(this);
  }

  // Starts the host if it is down, and returns what the command prints.
  std::string run(const std::string& command, NodeId node = kServer) {
    simulation.start(node);
    std::string text;
    const auto process =
        static_cast<Host*>(simulation.node(node))
            ->launch({.command = {"sh", "-ec", "cd /run/plumbline-hosts/n1/data; " + command},
                      .on_log = [&](std::string_view bytes) { text += bytes; }});
    simulation.run_until([&] { return process->status().has_value(); },
                         simulation.now() + seconds(100));
    return text;
  }

  std::string python(const std::string& code) {
    return run("/usr/bin/python3 -IBS - <<'E'\nimport mmap, os\n" + code + "\nE");
  }

  // What each loss of power would leave.
  std::string durable(const std::string& path, std::uint64_t offset = 0) {
    const sim::Names& names = simulation.disk(kServer).durable_names();
    if (!names.contains("data/" + path)) return "(none)";
    std::string bytes(100, '\0');
    bytes.resize(names.at("data/" + path).file->read_durable(offset, bytes));
    return bytes;
  }

  void reached(NodeId, std::string_view moment) override {
    if (moment == kill_at) simulation.schedule(simulation.now(), [&] { simulation.kill(kServer); });
  }
  void started(NodeId) override {}
  void received(NodeId, NodeId) override {}
  sim::Hold* hold_task(NodeId, std::string_view, bool) override { return nullptr; }
  sim::Hold* hold_parcel(const sim::Parcel&) override { return nullptr; }
  bool takes_unusual_path(NodeId, std::string_view) override { return false; }

  std::vector<std::string> host_folders;
  std::string kill_at;
  sim::Simulation simulation{{}};
};

TEST_F(Files, ACopyOfTheDiskRebuildsAllFiles) {
  EXPECT_EQ(run("mkdir -p a/b; seq 30000 >a/b/f; ln a/b/f g; ln -s ../g a/l; mv a c; cp -p g h; "
                "chown -R 7:8 c .; chmod 750 c h; truncate -s 300000 h; echo end >>h; touch -d @99 "
                "g; mkfifo p; rm p"),
            "");
  const std::string before = run(kListFiles);
  EXPECT_NE(before.find("./g f 644 7 8 2 168894  99."), before.npos) << before;
  sim::DiskState copy = simulation.disk(kServer).copy();
  run("chmod 700 c g; rm h");
  simulation.kill(kServer);
  simulation.swap_disk(kServer, copy);
  EXPECT_EQ(run(kListFiles), before);
  simulation.kill(kServer);
  simulation.wipe_disk(kServer);
  EXPECT_EQ(run("find ."), ".\n");
}

TEST_F(Files, AClientCanSyncTheDiskOfAServer) {
  for (const std::string command : {"sync -f .", "sync f", "sync"}) {
    run("printf '" + command + "' >f");
    EXPECT_EQ(run("sync -f /tmp ../../n2/data", kClient), "");
    EXPECT_NE(durable("f"), command);
    EXPECT_EQ(run(command, kClient), "");
    EXPECT_EQ(durable("f"), command);
  }
}

TEST_F(Files, RandomCallsLeaveTheDiskEqualToTheFolder) {
  const std::string calls = R"(
from ctypes import CDLL, c_long
from random import choice, randrange, randbytes
name = lambda: "/".join(choice("abc") for _ in range(choice((1, 1, 2, 2, 3))))
size = lambda: randrange(1, choice((9, 9000)))
files, maps, libc = [], [], CDLL(None)
def poke(file, pages): pages[randrange(min(len(pages), os.fstat(file).st_size))] = randrange(3)
for _ in range(1500):
    try:
        file = choice(files[-6:] or [99])
        choice([
            lambda: files.append(os.open(name(), 66 | choice((0, 0, os.O_TRUNC, os.O_APPEND)))),
            lambda: os.write(file, randbytes(size())),
            lambda: os.pwrite(file, randbytes(size()), size()),
            lambda: os.ftruncate(file, size()),
            lambda: os.fchmod(file, randrange(0o1000)),
            lambda: os.posix_fallocate(file, size(), size()),
            lambda: os.fsync(file),
            lambda: libc.fallocate(file, choice((3, 16)), c_long(size()), c_long(size())),
            lambda: libc.fallocate(file, choice((8, 32)), c_long(choice((0, 4096))), c_long(4096)),
            lambda: libc.renameat2(-100, name().encode(), -100, name().encode(), 2),
            lambda: maps.append((file, mmap.mmap(file, 0))),
            lambda: poke(*choice(maps[-4:])),
            lambda: choice((os.mkdir, os.mkdir, os.rmdir, os.unlink))(name()),
            lambda: choice((os.rename, os.rename, os.link, os.symlink))(name(), name())])()
    except (OSError, ValueError, IndexError): pass)";
  for (int round = 0; round < 6; ++round) {
    EXPECT_EQ(python(calls), "");
    const std::string before = run(kListFiles);
    if (round % 2 == 0) run("sync");
    if (round % 2 == 0) {
      simulation.power_loss(kServer);
    } else {
      simulation.kill(kServer);
    }
    EXPECT_EQ(run(kListFiles), before) << round;
  }
}

TEST_F(Files, EachKindOfSyncMakesBytesDurable) {
  EXPECT_EQ(python(R"(
import ctypes, fcntl
def make(name, flags=0):
    file = os.open(name, os.O_RDWR | os.O_CREAT | flags)
    os.write(file, b"a")
    return file
make("plain")
os.fsync(make("fsync"))
os.fdatasync(make("fdatasync"))
make("dsync", os.O_DSYNC)
pages = mmap.mmap(make("msync"), 0)
pages[0] = 98
pages.flush()
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.POINTER(ctypes.c_char)
file = make("mprotect")
pages = libc.mmap(None, 1, mmap.PROT_READ, mmap.MAP_SHARED, file, None)
libc.mprotect(pages, 1, mmap.PROT_WRITE)
pages[0] = 98
os.fsync(file)
fcntl.ioctl(os.open(".", 0), 0x40086602, bytes([8, 0, 0, 0]))  # chattr +S
os.mkdir("d")
make("d/chattr"))"),
            "");
  for (const char* name : {"fsync", "fdatasync", "dsync", "d/chattr"})
    EXPECT_EQ(durable(name), "a") << name;
  for (const char* name : {"msync", "mprotect"}) EXPECT_EQ(durable(name), "b") << name;
  EXPECT_EQ(durable("plain"), "");
  run("sync -f .");
  EXPECT_EQ(durable("plain"), "a");
}

TEST_F(Files, ASyncCoversOnlyTheRangeThatItNames) {
  EXPECT_EQ(python(R"(
def make(name):
    file = os.open(name, os.O_RDWR | os.O_CREAT)
    os.write(file, b"a" * 8192)
    os.fsync(file)
    os.pwrite(file, b"b", 0)
    return file
pages = mmap.mmap(make("msync"), 0)
pages[0] = pages[4096] = 99
pages.flush(4096, 4096)
os.pwritev(make("rwf"), [b"c"], 4096, os.RWF_DSYNC)
make("dsync")
os.pwrite(os.open("dsync", os.O_RDWR | os.O_DSYNC), b"c", 4096))"),
            "");
  for (const std::string name : {"msync", "rwf", "dsync"}) {
    EXPECT_EQ(durable(name).at(0), 'a') << name;
    EXPECT_EQ(durable(name, 4096).at(0), 'c') << name;
  }
}

TEST_F(Files, AFileWithoutANameNeedsItsOwnSync) {
  EXPECT_EQ(python(R"(
folder = os.open(".", 0)
for name in "plain", "synced":
    file = os.open(".", os.O_RDWR | os.O_TMPFILE)
    os.write(file, b"a")
    if name == "synced": os.fsync(file)
    os.link(f"/proc/self/fd/{file}", name, src_dir_fd=folder)
    os.fsync(folder))"),
            "");
  EXPECT_EQ(durable("plain"), "");
  EXPECT_EQ(durable("synced"), "a");
}

TEST_F(Files, ADirectWriteInFlightIsNotCoveredByASync) {
  EXPECT_EQ(python(R"(
import ctypes, struct
call, context, page = ctypes.CDLL(None).syscall, ctypes.c_long(), mmap.mmap(-1, 4096)
page[0] = 97
call(206, 8, ctypes.byref(context))
def submit(kind, file, size):
    address = size and ctypes.addressof(ctypes.c_char.from_buffer(page))
    block = struct.pack("QIIHhIQQqQII", 0, 0, 0, kind, 0, file, address, size, 0, 0, 0, 0)
    assert call(209, context, 1, ctypes.byref(ctypes.c_char_p(block))) == 1
def wait(count): assert call(208, context, count, 8, bytes(256), None) == count
for name in range(20):
    file = os.open(f"{name}", os.O_RDWR | os.O_CREAT | os.O_DIRECT)
    submit(1, file, 4096)
    if name == 0: wait(1)
    submit(2, file, 0)
    wait(1 if name == 0 else 2))"),
            "");
  std::set<std::size_t> sizes;
  for (int name = 1; name < 20; ++name) sizes.insert(durable(std::to_string(name)).size());
  EXPECT_EQ(durable("0").at(0), 'a');
  EXPECT_TRUE(sizes.contains(0));
}

TEST_F(Files, EachOpenOfAFileSeesAFailedSyncOnce) {
  simulation.set_disk_faults(kServer, {.sync_error_ppm = 1'000'000});
  EXPECT_EQ(python(R"(
def fails(file):
    try: return os.fsync(file) or 0
    except OSError: return 1
first, second = os.open("f", os.O_RDWR | os.O_CREAT), os.open("f", os.O_RDONLY)
os.write(first, b"a")
print(*map(fails, [first, os.dup(first), second, second]), fails(os.open("f", 0))))"),
            "1 0 1 0 0\n");
}

TEST_F(Files, ThePagesOfAFailedSyncMayOutliveTheProcess) {
  std::set<bool> seen;
  for (int round = 0; round < 12; ++round) {
    simulation.set_disk_faults(kServer, {.sync_error_ppm = 1'000'000});
    run("seq 2000 >f; sync f");
    simulation.set_disk_faults(kServer, {});
    simulation.kill(kServer);
    seen.insert(run("sync f; seq 2000 | cmp - f").empty());
    if (round % 2 == 0) {
      simulation.power_loss(kServer);
    } else {
      run("dd if=f iflag=nocache count=0");
    }
    EXPECT_NE(run("seq 2000 | cmp - f"), "");
  }
  EXPECT_EQ(seen.size(), 2);
}

TEST_F(Files, AKillKeepsSocketFilesAndNumbers) {
  EXPECT_EQ(python("import socket; socket.socket(socket.AF_UNIX).bind('s'); os.mkfifo('p')"), "");
  const std::string list = "stat -c '%n %F %d %i' . * ../tmp /tmp/plumbline-kept";
  const std::string before = run("touch a b /tmp/plumbline-kept; " + list);
  EXPECT_NE(before.find("s socket"), before.npos) << before;
  simulation.kill(kServer);
  EXPECT_EQ(run(list), before);
  const std::string freed = run("stat -c %i a; rm a");
  EXPECT_EQ(run("touch c; stat -c %i c"), freed);
}

TEST_F(Files, NamesAreListedInNoOrderOfTheirOwn) {
  const std::string listed = run("touch $(seq 10 40); ls -U");
  EXPECT_NE(listed, run("ls"));
  EXPECT_NE(listed, run("ls -r"));
}

TEST_F(Files, SpaceIsCountedInBlocksThatAreInUse) {
  simulation.set_disk_capacity(kServer, 40'960);
  EXPECT_EQ(run("free() { stat -fc %a .; }; head -c 16384 /dev/zero >f; free; "
                "fallocate -p -l 8192 f; free; exec 3<f; rm f; free; exec 3<&-; free; "
                "echo a | dd of=g bs=1 seek=100G status=none; free"),
            "6\n8\n8\n10\n9\n");
  simulation.kill(kServer);
  EXPECT_EQ(run("stat -fc %a ."), "9\n");
}

TEST_F(Files, TheKernelWritesBackByItself) {
  run("printf a >f");
  EXPECT_EQ(durable("f"), "(none)");
  simulation.run_for(seconds(65));
  EXPECT_EQ(durable("f"), "(none)");
  simulation.run_for(seconds(66));
  EXPECT_EQ(durable("f"), "a");
}

TEST_F(Files, ALossOfPowerMayTakeUnsyncedBytes) {
  std::set<std::string> seen;
  for (int round = 0; round < 30; ++round) {
    run("printf a >f; sync f; printf b >>f");
    simulation.power_loss(kServer);
    seen.insert(run("cat f"));
  }
  EXPECT_EQ(seen, (std::set<std::string>{"a", std::string("a\0", 2), "ab"}));
}

TEST_F(Files, AFullDiskTakesOnlyWhatFits) {
  simulation.set_disk_capacity(kServer, 40'960);
  EXPECT_EQ(run("seq 20000 >f 2>/dev/null || wc -c f; stat -fc %a .; rm f; fallocate -l 8192 g; "
                "stat -fc '%a %b' ."),
            "40960 f\n0\n8 10\n");
  simulation.set_disk_faults(kServer, {.full = true});
  EXPECT_EQ(run("seq 1000 1<>g; seq 9 >/run/other; seq 9 >>g"),
            "seq: write error: No space left on device\n");
}

TEST_F(Files, AHoleTakesNoSpaceAfterABoot) {
  simulation.set_disk_capacity(kServer, 40'960);
  EXPECT_EQ(run("fallocate -l 8192 f; truncate -s 1T g; echo a 1<>g; sync; stat -fc %a ."), "7\n");
  simulation.power_loss(kServer);
  EXPECT_EQ(run("stat -fc %a ."), "7\n");
}

TEST_F(Files, ErrorsAndDelaysOfTheDiskReachTheProgram) {
  const auto fails = [&](const sim::DiskFaults& faults, const std::string& command) {
    simulation.set_disk_faults(kServer, faults);
    return run(command).ends_with("Input/output error\n");
  };
  EXPECT_TRUE(fails({.write_error_ppm = 1'000'000}, "seq 9 >f"));
  EXPECT_TRUE(fails({.sync_error_ppm = 1'000'000}, "seq 9 >f; sync f"));
  EXPECT_TRUE(fails({.read_error_ppm = 1'000'000}, "cat f"));
  const TrueTime start = simulation.now();
  EXPECT_FALSE(fails({.slow_percent = 2'000'000}, "seq 9 >f; sync f"));
  EXPECT_GT(simulation.now() - start, seconds(2));
}

TEST_F(Files, AFaultStrikesExactlyAtItsMoment) {
  std::vector<std::string> seen;
  for (const char* moment : {"before-sync", "after-sync", "before-rename", "after-rename"}) {
    kill_at = moment;
    run("printf a >f; sync f; mv f g; touch h");
    seen.push_back(durable("f"));
    seen.back() += run("printf ' %s' *; rm *");
  }
  EXPECT_EQ(seen, (std::vector<std::string>{"(none) f", "a f", "a f", "a g"}));
}

TEST_F(Files, AnArmedCrashStrikesWithoutASync) {
  run("true");
  simulation.crash_in_disk_call(kServer, sim::CrashKind::kProcess);
  run("echo a >f; sleep 1");
  EXPECT_FALSE(simulation.is_up(kServer));
}

TEST_F(Files, OnlyASendBeforeTheSyncIsAMoment) {
  simulation.add_node(NodeId(2), "n2", {});
  kill_at = "unsynced-send";
  EXPECT_EQ(run("send() { bash -c 'echo >/dev/udp/n2/9'; sleep 1; echo sent; }; echo a >f; sync f; "
                "send; echo b >>f; send"),
            "sent\n");
  EXPECT_FALSE(simulation.is_up(kServer));
}

class FilesInHostFolder : public Files {
 protected:
  FilesInHostFolder() {
    host_folders = {::mkdtemp(folder.data())};
    for (const char* name : {"/f", "/g"}) std::ofstream(folder + name) << "old\n";
  }
  ~FilesInHostFolder() override { std::filesystem::remove_all(folder); }
  std::string run_there(const std::string& command) {
    return run("cd '" + folder + "'; " + command);
  }

  std::string folder = std::filesystem::absolute("host-folder-XXXXXX");
};

TEST_F(FilesInHostFolder, ChangesGoToTheDisk) {
  EXPECT_EQ(run_there("mkdir d; chown 5 d; mv g d; echo new >>f; sync f"), "");
  simulation.power_loss(kServer);
  EXPECT_EQ(run_there("cat f d/g; stat -c %u d; ls"), "old\nnew\nold\n5\nd\nf\n");
  simulation.kill(kServer);
  simulation.wipe_disk(kServer);
  EXPECT_EQ(run_there("ls; cat f"), "f\ng\nold\n");
}

TEST_F(Files, AHostCannotChangeTheDiskOfAnother) {
  EXPECT_TRUE(run("touch ../../n2/data/f").ends_with("Read-only file system\n"));
}

}  // namespace
}  // namespace plumbline::hosts
