#include "tests/sim/file_systems/sequences.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <random>
#include <sstream>
#include <string>

namespace plumbline::oracle {
namespace {

// The distributions of <random> differ between libraries, but its engines do not.
class Dice {
 public:
  explicit Dice(std::uint64_t seed) : engine_(seed) {}
  std::size_t below(std::size_t bound) { return engine_() % bound; }
  template <class T>
  T one_of(std::initializer_list<T> values) {
    return values.begin()[below(values.size())];
  }

 private:
  std::mt19937_64 engine_;
};

// Follows the names, so that nearly all of its calls succeed. Each statement throws the dice at
// most once, because compilers evaluate arguments in different orders.
class Generator {
 public:
  explicit Generator(std::uint64_t seed) : dice_(seed) {}

  Calls generate(bool has_failure) {
    add("mkdir d");
    names_["d"] = Kind::kFolder;
    for (const char* path : {"a", "d/b"}) {
      add("create {}", path);
      names_[path] = Kind::kFile;
      const int size = dice_.one_of({0, 100, 1024, 4000, 4096, 4200, 8300});
      // A newer kernel keeps the pages of one write together, and writes them back together.
      const int piece = dice_.one_of({4096, 4096, 16384});
      for (int offset = 0; offset < size; offset += piece)
        add("write {} {} {}", path, offset, std::min(piece, size - offset));
    }
    add("syncfs");
    add("close");
    // Some sequences only change names, and some only bytes, so that their calls meet.
    const std::size_t of_names = dice_.one_of({0, 2, 2, 6});
    if (has_failure) {
      add_calls(dice_.below(3), of_names);
      add_failing_sync();
    }
    add_calls(has_failure ? dice_.below(4) : 3 + dice_.below(6), of_names);
    if (dice_.below(2) == 0) add_sync();
    return calls_;
  }

 private:
  enum class Kind { kFile, kFolder, kLink };
  // The number of the model's states grows exponentially with the writes.
  static constexpr int kWritesMax = 4;

  template <class... Values>
  void add(fmt::format_string<Values...> format, Values&&... values) {
    calls_.push_back(fmt::format(format, std::forward<Values>(values)...));
    if (calls_.back().ends_with(' ')) calls_.back().pop_back();
  }

  // Of 10 calls, 3 are syncs, and `of_names` change names.
  void add_calls(std::size_t count, std::size_t of_names) {
    for (const std::size_t end = calls_.size() + count; calls_.size() < end;) {
      const std::size_t kind = dice_.below(10);
      if (kind >= 7)
        add_sync();
      else if (kind < of_names)
        change_name();
      else if (dice_.below(3) == 0)
        change_size();
      else
        write();
    }
  }

  void add_failing_sync() {
    const std::string path = file(), range = small_range();
    const std::size_t way = dice_.below(8);
    const char* flag = dice_.one_of({"", " RWF_APPEND"});
    ++writes_;
    if (way < 1) return add("write {} {}{} RWF_DSYNC FAIL", path, range, flag);
    add("write {} {}{}", path, range, flag);
    if (dice_.below(2) == 0) write();
    if (way < 2) {
      add("msync {} 0 12288 FAIL", path);
    } else {
      add("{} {} FAIL", dice_.one_of({"fsync", "fdatasync"}), path);
    }
    last_file_ = path;
  }

  // Empty if there is none.
  std::string any(std::initializer_list<Kind> kinds) {
    std::vector<std::string> paths;
    for (const auto& [path, kind] : names_) {
      if (std::ranges::count(kinds, kind) > 0) paths.push_back(path);
    }
    return paths.empty() ? "" : paths[dice_.below(paths.size())];
  }

  std::string new_name() {
    const std::string folder = dice_.below(2) == 0 ? "" : any({Kind::kFolder});
    return folder + (folder.empty() ? "" : "/") + next_name_++;
  }

  std::string create() {
    last_file_ = new_name();
    add("create {}", last_file_);
    names_[last_file_] = Kind::kFile;
    return last_file_;
  }

  // Mostly the file of the last call.
  std::string file() {
    const auto last = names_.find(last_file_);
    const bool exists = last_file_ == "@" || (last != names_.end() && last->second == Kind::kFile);
    if (!exists || dice_.below(4) == 0) last_file_ = any({Kind::kFile});
    return last_file_.empty() ? create() : last_file_;
  }

  // Within a sector, or across the border of a sector or a page.
  std::string small_range() {
    const int offset = dice_.one_of({0, 50, 480, 1000, 3990, 4060, 4096, 4180, 8150, 8400});
    return fmt::format("{} {}", offset, dice_.one_of({20, 100, 200}));
  }

  void write() {
    if (writes_++ >= kWritesMax) return change_size();
    const std::string path = file(), range = small_range();
    const std::size_t way = dice_.below(path == "@" ? 7 : 10);
    if (way < 2) return add("write {} {}", path, range);
    if (way < 4) return add("write {} {} RWF_APPEND", path, range);
    if (way < 5) return add("store {} {}", path, range);
    if (way < 7) {
      return add(
          "write {} {} {}", path, range,
          dice_.one_of({"RWF_DSYNC", "RWF_SYNC", "RWF_APPEND RWF_DSYNC", "AIO", "AIO RWF_DSYNC"}));
    }
    if (way < 9) {
      return add("write {} {} {}", path, range,
                 dice_.one_of({"O_APPEND", "O_APPEND", "O_DSYNC", "O_SYNC", "O_APPEND O_DSYNC"}));
    }
    const char* sectors = dice_.one_of({"0 512", "512 1024", "3584 1024", "4096 512", "8192 512"});
    add("write {} {} O_DIRECT {}", path, sectors,
        dice_.one_of({"", "O_DSYNC", "AIO", "AIO RWF_DSYNC"}));
  }

  void change_size() {
    const std::string path = file();
    const std::size_t way = dice_.below(8);
    if (way < 1 && path != "@") return add("create {}", path);
    if (way < 4)
      return add("truncate {} {}", path, dice_.one_of({0, 0, 50, 3900, 4096, 4150, 8192, 9000}));
    const char* range =
        dice_.one_of({"0 4096", "4096 4096", "0 12288", "30 40", "3900 300", "3900 4400"});
    add("fallocate {} {} {}", path, range,
        dice_.one_of({"", "", "KEEP_SIZE", "PUNCH_HOLE", "ZERO_RANGE", "ZERO_RANGE KEEP_SIZE"}));
  }

  void add_sync() {
    const std::size_t way = dice_.below(16);
    if (way < 1) return add("syncfs");
    if (way < 2) return add("close");
    const std::string folder = dice_.below(2) == 0 ? "" : any({Kind::kFolder});
    const std::string path = way >= 6 ? file() : folder.empty() ? "." : folder;
    if (way < 12) {
      const char* verb = dice_.one_of({"fsync", "fdatasync"});
      return add("{} {} {}", verb, path, dice_.below(8) == 0 ? "AIO" : "");
    }
    const char* range = dice_.one_of({"0 4096", "4096 4096", "0 12288"});
    if (way < 14) return add("msync {} {}", path, range);
    add("sync_file_range {} {} {}", path, range, dice_.one_of({"", "WAIT"}));
  }

  static bool is_within(const std::string& path, const std::string& folder) {
    return (path + "/").starts_with(folder + "/");
  }

  // Removes the path with all below it, and returns them as they would be named at `to`.
  std::map<std::string, Kind> take(const std::string& path, const std::string& to) {
    std::map<std::string, Kind> taken;
    for (const auto& [name, kind] : names_) {
      if (is_within(name, path)) taken[to + name.substr(path.size())] = kind;
    }
    std::erase_if(names_, [&](const auto& entry) { return is_within(entry.first, path); });
    return taken;
  }

  void move(const std::string& from, const std::string& to, bool is_exchange = false) {
    if (from.empty() || to.empty() || is_within(from, to) || is_within(to, from)) return;
    add("{} {} {}", is_exchange ? "exchange" : "rename", from, to);
    auto moved = take(from, to), replaced = take(to, from);
    names_.merge(moved);
    if (is_exchange) names_.merge(replaced);
    if (last_file_ == from) last_file_ = to;
  }

  void remove(const std::string& path) {
    const auto is_below = [&](const auto& entry) { return entry.first.starts_with(path + "/"); };
    if (path.empty() || std::ranges::any_of(names_, is_below)) return;
    add("{} {}", names_.at(path) == Kind::kFolder ? "rmdir" : "unlink", path);
    names_.erase(path);
  }

  void link(const std::string& from) {
    const std::string path = new_name();
    add("link {} {}", from, path);
    names_[path] = Kind::kFile;
  }

  void change_name() {
    const std::string some = any({Kind::kFile, Kind::kFolder, Kind::kLink});
    const std::string other = any({Kind::kFile, Kind::kFolder});
    switch (dice_.below(13)) {
      case 0:
      case 1: create(); break;
      case 2: move(some, new_name()); break;
      case 3: move(some, other, /*is_exchange=*/true); break;
      case 4:
      case 5: return replace_file();
      case 6: return remove(some);
      case 7: return remove(any({Kind::kFolder}));
      case 8:
        if (const std::string path = file(); path != "@") link(path);
        break;
      case 9:
        if (!other.empty()) add("chmod {} {}", other, dice_.one_of({700, 750}));
        break;
      case 10: return use_unnamed_file();
      default: {
        const std::string path = new_name();
        const bool is_link = dice_.below(3) == 0;
        if (is_link) {
          add("symlink {} target", path);
        } else {
          add("mkdir {}", path);
        }
        names_[path] = is_link ? Kind::kLink : Kind::kFolder;
      }
    }
  }

  void replace_file() {
    const std::string old = any({Kind::kFile, Kind::kLink}), path = create();
    write();
    if (dice_.below(3) == 0) add_sync();
    move(path, old);
  }

  // A file that gets its first name late, or loses a name while it is open.
  void use_unnamed_file() {
    const std::string path = dice_.below(3) == 0 ? any({Kind::kFile}) : "";
    if (path.empty()) {
      add("tmpfile .");
    } else {
      add("hold {}", path);
    }
    remove(path);
    last_file_ = "@";
    write();
    if (dice_.below(2) == 0) add_sync();
    if (path.empty()) link("@");
  }

  Dice dice_;
  Calls calls_;
  std::map<std::string, Kind> names_;
  std::string last_file_;
  char next_name_ = 'e';
  int writes_ = 0;
};

}  // namespace

std::vector<Sequence> known_sequences() {
  const auto after = [](int size, const char* calls) {
    return split_calls(fmt::format("create a; write a 0 {}; syncfs; close; {}", size, calls));
  };
  return {
      // ext4 can commit a size before the bytes count as written.
      {after(100, "write a 100 100; create b; fsync b"), "a 644 0:a 100:0 200; b 644 0"},
      {after(4096, "write a 4096 100; sync_file_range a 0 0; ~commit"), "a 644 0:a 4096:0 4196"},
      // A rename makes no bytes durable: ext4 leaves zeros, and XFS an empty file.
      {after(100, "create b; write b 0 200; close; rename b a; fsync ."), "a 644 0:0 200"},
      {after(100, "create b; write b 0 200; rename b a; fsync ."), "a 644 0"},
      // A sync of a range writes no other range.
      {after(100, "write a 4096 100; syncfs; store a 0 10; store a 4096 10; msync a 4096 10"),
       "a 644 0:a 100:0 4096:d 4106:b 4196"},
      {after(100, "write a 4096 100; syncfs; write a 0 10; write a 4096 10 O_DSYNC"),
       "a 644 0:a 100:0 4096:d 4106:b 4196"},
      // A link makes no bytes durable, and fallocate commits nothing.
      {after(100, "tmpfile .; write @ 0 100; link @ b; fsync ."), "a 644 0:a 100; b 644 0"},
      {after(100, "create b; syncfs; unlink a; fallocate b 0 4096"), "a 644 0:a 100; b 644 0"},
      // A sync of a range without unsynced pages does not store the size.
      {after(100, "write a 8400 200; msync a 4096 4096"), "a 644 0:a 100"},
      // On XFS, the bytes that were cut off return if the file grows past their page.
      {after(4096, "truncate a 50; write a 8400 200 O_DSYNC"), "a 644 0:a 4096:0 8400:b 8600"},
      // A model that allowed everything would pass all other sequences.
      {after(100, "create b; write b 0 200; fsync b; rename b a; fsync ."), "a 644 0:b 200", true},
      {after(100, "write a 100 100; fdatasync a"), "a 644 0:a 100:b 200", true},
      {after(100, "write a 50 100 O_DSYNC"), "a 644 0:a 50:b 150", true},
      {after(100, "store a 0 10; msync a 0 10"), "a 644 0:b 10:a 100", true},
      {after(100, "truncate a 50; fdatasync a"), "a 644 0:a 50", true},
      {after(100, "unlink a; mkdir d; fsync ."), "d/ 755", true},
      // The device has a cache, and a direct write does not flush it.
      {.calls = after(1024, "write a 0 512 O_DIRECT"),
       .known = "a 644 0:a 1024",
       .must_show = true},
      // The sync of another file does.
      {after(1024, "create b; syncfs; write a 0 512 O_DIRECT; write b 0 10; fsync b"),
       "a 644 0:b 512:a 1024; b 644 0:c 10", true},
      // The first write to a block is whole, in an append, a hole, or space from fallocate.
      {.calls = after(4096, "write a 4096 1500"), .impossible = "a 644 0:a 4096:b 5120:0 5596"},
      {.calls = after(0, "truncate a 2000; syncfs; write a 0 1024"),
       .impossible = "a 644 0:b 512:0 2000"},
      {.calls = after(0, "fallocate a 0 4096; syncfs; write a 0 1024 O_DIRECT"),
       .impossible = "a 644 0:b 512:0 4096"},
      // So is a hole that is punched.
      {.calls = after(4200, "fallocate a 0 4096 PUNCH_HOLE"), .impossible = "a 644 0:0 512:a 4200"},
      // But XFS writes the zeros of a truncation in place, before it commits the new size.
      {after(4096, "truncate a 50; fallocate a 0 4096 ZERO_RANGE KEEP_SIZE"),
       "a 644 0:a 50:0 1536:a 3072:0 4096"},
      // After a failed sync, a write saves the rest of its page.
      {after(100, "write a 100 1000; fsync a FAIL; write a 1100 100; fsync a"),
       "a 644 0:a 100:b 1100:c 1200", true},
      // A second sync saves neither the bytes of a failed one nor, on XFS, its size.
      {.calls = after(4096, "write a 4096 100; fsync a FAIL; fsync a"),
       .known = "a 644 0:a 4096",
       .must_show = true},
      // Nor does a direct write to their page, or zeros in a new block.
      {after(1024, "write a 0 10; fsync a FAIL; write a 512 512 O_DIRECT; fsync a"),
       "a 644 0:a 512:c 1024"},
      {after(0, "write a 0 100; fsync a FAIL; fallocate a 30 40 PUNCH_HOLE; fsync a"), "a 644 0"},
      {after(0, "write a 0 100; fsync a FAIL; truncate a 50; fsync a"), "a 644 0:0 50"},
      // A failed sync commits no name.
      {after(100, "create b; write b 0 100; fsync b FAIL"), "a 644 0:a 100"},
      // It leaves the version that the kernel has written before.
      {after(100, "write a 0 10; ~sync_file_range a 0 0 WAIT; write a 0 20; fsync a FAIL; fsync a"),
       "a 644 0:b 10:a 100"},
  };
}

Calls generate_calls(std::uint64_t seed) { return Generator(seed).generate(false); }

Calls generate_failing_calls(std::uint64_t seed) { return Generator(seed).generate(true); }

Calls add_kernel_calls(const Calls& calls, std::uint64_t seed) {
  Dice dice(seed);
  Calls all;
  std::vector<std::string> paths;
  const auto first = std::ranges::find(calls, "syncfs");
  for (auto call = calls.begin(); call != calls.end(); ++call) {
    all.push_back(*call);
    if (call <= first) continue;
    std::istringstream words(*call);
    std::string verb, path, other;
    if (words >> verb >> path >> other; !path.empty())
      paths.push_back(verb == "rename" || verb == "link" ? other : path);
    if (paths.empty() || dice.below(call + 1 == calls.end() ? 1 : 3) != 0) continue;
    if (dice.below(4) != 0) {
      path = dice.below(2) == 0 ? paths.back() : paths[dice.below(paths.size())];
      const char* range = dice.one_of({"0 0", "0 0", "0 4096", "4096 4096", "8192 4096"});
      all.push_back(
          fmt::format("~sync_file_range {} {}{}", path, range, dice.one_of({"", " WAIT"})));
    }
    if (dice.below(2) == 0) all.emplace_back("~commit");
  }
  return all;
}

}  // namespace plumbline::oracle
