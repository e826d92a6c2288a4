#include "tests/harness/tiny_stores/engines.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <numeric>
#include <span>
#include <utility>

namespace tiny {
namespace {

using Word = std::uint64_t;
using Words = std::vector<Word>;
using Lock = std::unique_lock<std::mutex>;

constexpr std::size_t kPageBytes = 4096;

Word checksum_of(std::span<const Word> words) {
  Word sum = 1;
  for (const Word word : words) sum = (sum ^ word) * 0x9e3779b97f4a7c15 + 1;
  return sum;
}

// Its last word is the checksum of the others.
bool is_sealed(std::span<const Word> words) {
  return !words.empty() && words.back() == checksum_of(words.first(words.size() - 1));
}

// 3 KiB for one element, which is the sum of all words before the checksum. So each byte matters.
constexpr std::size_t kRecordWords = 384;
struct alignas(kPageBytes) Record {
  explicit Record(Element element) {
    words.fill(1);
    words.front() = element - (kRecordWords - 2);
    words.back() = checksum_of(std::span(words).first(kRecordWords - 1));
  }
  std::array<Word, kRecordWords> words{};
};

Element element_of(std::span<const Word> record) {
  return std::accumulate(record.begin(), record.end() - 1, Word{0});
}

// Empty if the file is missing.
Words read_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY);
  if (file < 0 && errno == ENOENT) return {};
  require(file >= 0, "open");
  Words words(static_cast<std::size_t>(::lseek(file, 0, SEEK_END)) / sizeof(Word));
  const std::size_t size = words.size() * sizeof(Word);
  require(std::cmp_equal(::pread(file, words.data(), size, 0), size), "read");
  ::close(file);
  return words;
}

bool write_all(int file, std::span<const Word> words, off_t offset) {
  for (auto rest = std::as_bytes(words); !rest.empty();) {
    const ssize_t count = ::pwrite(file, rest.data(), rest.size(), offset);
    if (count < 0) return false;
    rest = rest.subspan(static_cast<std::size_t>(count));
    offset += count;
  }
  return true;
}

// A failed sync may drop the bytes, and the next one succeeds without them. So the process ends.
void sync_file(int file) { require(::fsync(file) == 0, "fsync"); }

void sync_folder() {
  static const int folder = ::open(".", O_RDONLY);
  sync_file(folder);
}

bool write_file(const char* path, std::span<const Word> words, int flags, bool syncs = true) {
  const int file = ::open(path, O_WRONLY | O_CREAT | flags, 0600);
  if (file < 0) return false;
  const bool is_written = write_all(file, words, 0);
  if (is_written && syncs) sync_file(file);
  ::close(file);
  return is_written;
}

void replace_file(const char* path, std::span<const Word> words) {
  require(write_file("new", words, O_TRUNC) && ::rename("new", path) == 0, "replace");
  sync_folder();
}

class WithBug : public Engine {
 public:
  explicit WithBug(std::string bug) : bug_(std::move(bug)) {}

 protected:
  bool has(const char* bug) const { return bug_ == bug; }

 private:
  const std::string bug_;
};

// Appends a record for each element, and syncs it. The records end at the first invalid one.
class Log : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override { return load(SIZE_MAX); }

  bool add(Element element, Lock& /*lock*/) override {
    if (!append(element)) return false;
    if (has("sync-file-range"))
      return ::sync_file_range(file_, 0, 0,
                               SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                   SYNC_FILE_RANGE_WAIT_AFTER) == 0;
    if (has("no-sync") || has("answers-first") || has("o-direct")) return true;
    if (has("ignores-failed-sync")) return ::fsync(file_), true;
    while (has("repeats-failed-sync") && ::fsync(file_) != 0) ::usleep(10'000);
    sync_file(file_);
    return true;
  }

  void after_answer() override {
    if (has("answers-first")) sync_file(file_);
  }

 protected:
  // The page cache may have bytes whose sync has failed, so the records go to a new file.
  std::vector<Element> load(std::size_t records_max) {
    Words words = read_file("log");
    std::vector<Element> elements;
    for (std::span<const Word> rest = words;
         rest.size() >= kRecordWords && elements.size() < records_max &&
         (has("trusts-size") || is_sealed(rest.first(kRecordWords)));
         rest = rest.subspan(kRecordWords))
      elements.push_back(element_of(rest.first(kRecordWords)));
    const bool keeps_file = has("recovers-from-cache") && !words.empty();
    words.resize(elements.size() * kRecordWords);
    end_ = static_cast<off_t>(words.size() * sizeof(Word));
    if (!keeps_file) replace_file("log", words);
    file_ = ::open("log", O_WRONLY | (has("o-direct") ? O_DIRECT : 0));
    require(file_ >= 0 && ::ftruncate(file_, end_) == 0, "open");
    sync_file(file_);
    return elements;
  }

  // After a failure, the next record overwrites what is there.
  bool append(Element element) {
    if (is_read_only_) return false;
    const Record record(element);
    const bool is_written = has("ignores-short-write")
                                ? ::pwrite(file_, &record, sizeof record.words, end_) > 0
                                : write_all(file_, record.words, end_);
    const bool is_full = !is_written && errno == ENOSPC;
    if (is_full && has("ignores-enospc")) return true;
    is_read_only_ = is_full && has("stays-read-only");
    if (is_written) end_ += sizeof record.words;
    return is_written;
  }

  int file_ = -1;
  off_t end_ = 0;
  bool is_read_only_ = false;
};

// After a failed sync it stays up, and refuses all writes until its next start.
class RefusingLog final : public Log {
 public:
  using Log::Log;

  bool add(Element element, Lock& /*lock*/) override {
    if (!append(element)) return false;
    is_read_only_ = ::fsync(file_) != 0;
    return !is_read_only_;
  }
};

// Writes with O_DSYNC, and never calls fsync for a record.
class SynchronousLog final : public Log {
 public:
  using Log::Log;

  bool add(Element element, Lock& /*lock*/) override {
    static const int synchronous = ::open("log", O_WRONLY | O_DSYNC);
    const Record record(element);
    const std::span<const Word> words = record.words;
    constexpr off_t kBodyBytes = sizeof record.words - sizeof(Word);
    require(write_all(has("syncs-only-commit") ? file_ : synchronous, words.first(kRecordWords - 1),
                      end_) &&
                write_all(synchronous, words.last(1), end_ + kBodyBytes),
            "write");
    end_ += sizeof record.words;
    return true;
  }
};

// One thread syncs for all, while the others append.
class GroupLog final : public Log {
 public:
  using Log::Log;

  bool add(Element element, Lock& lock) override {
    if (!append(element)) return false;
    const off_t mine = end_;
    synced_.wait(lock, [&] { return !is_syncing_ || durable_ >= mine; });
    if (durable_ >= mine) return true;
    const off_t covered = end_;
    is_syncing_ = true;
    lock.unlock();
    sync_file(file_);
    lock.lock();
    is_syncing_ = false;
    durable_ = has("joins-running-sync") ? end_ : covered;
    synced_.notify_all();
    return true;
  }

 private:
  std::condition_variable synced_;
  bool is_syncing_ = false;
  off_t durable_ = 0;
};

// Each write is a version of the set, and the latest version wins.
class VersionedLog final : public Log {
 public:
  using Log::Log;

  bool add(Element element, Lock& lock) override {
    const std::int64_t version = has("orders-by-wall-clock")
                                     ? std::chrono::system_clock::now().time_since_epoch().count()
                                     : latest_ + 1;
    is_superseded_ = version < latest_;
    if (is_superseded_) return true;
    latest_ = version;
    return Log::add(element, lock);
  }

  bool is_superseded() const override { return is_superseded_; }

 private:
  std::int64_t latest_ = 0;
  bool is_superseded_ = false;
};

// A rollback journal has the number of records before the write. The write is committed when the
// journal is removed, or emptied.
class JournalledLog final : public Log {
 public:
  JournalledLog(std::string bug, bool unlinks) : Log(std::move(bug)), unlinks_(unlinks) {}

  std::vector<Element> recover() override {
    const Words journal = read_file("journal");
    std::vector<Element> elements = load(is_sealed(journal) ? journal.front() : SIZE_MAX);
    replace_file("journal", {});
    return elements;
  }

  bool add(Element element, Lock& lock) override {
    const Words count = {static_cast<Word>(end_) / sizeof Record::words};
    require(write_file("journal", Words{count[0], checksum_of(count)}, 0), "write");
    sync_folder();
    require(Log::add(element, lock), "write");
    if (unlinks_) {
      require(::unlink("journal") == 0, "unlink");
      if (!has("unsynced-unlink")) sync_folder();
    } else {
      require(write_file("journal", {}, O_TRUNC, !has("unsynced-truncate")), "truncate");
    }
    return true;
  }

 private:
  const bool unlinks_;
};

// Appends records of 104 bytes, so few of them cross the end of a page. A second file has a header.
class SmallLog final : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override {
    if (::access("meta", F_OK) != 0)
      store("meta", Words{1, checksum_of(Words{1})}, "creates-in-place");
    errno = EBADMSG;
    require(is_sealed(read_file("meta")), "meta");
    Words words = read_file("log");
    errno = EBADMSG;
    require(!has("refuses-torn-record") || words.size() % kWords == 0, "log");
    std::vector<Element> elements;
    for (std::span<const Word> rest = words; rest.size() >= kWords && is_sealed(rest.first(kWords));
         rest = rest.subspan(kWords))
      elements.push_back(rest.front());
    words.resize(elements.size() * kWords);
    store("log", words, "recovers-in-place");
    end_ = static_cast<off_t>(words.size() * sizeof(Word));
    file_ = ::open("log", O_WRONLY);
    return elements;
  }

  bool add(Element element, Lock& /*lock*/) override {
    Words record(kWords - 1, element);
    record.push_back(checksum_of(record));
    if (!write_all(file_, record, end_)) {
      require(::ftruncate(file_, end_) == 0, "truncate");
      return false;
    }
    sync_file(file_);
    end_ += kWords * sizeof(Word);
    return true;
  }

 private:
  static constexpr std::size_t kWords = 13;

  void store(const char* path, std::span<const Word> words, const char* bug_in_place) {
    if (!has(bug_in_place)) return replace_file(path, words);
    require(write_file(path, words, O_TRUNC), "write");
    sync_folder();
  }

  int file_ = -1;
  off_t end_ = 0;
};

// Writes the whole set to a new file, which then replaces the old one.
class Snapshot final : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override {
    elements_ = read_file("state");
    if (is_sealed(elements_)) {
      elements_.pop_back();
    } else {
      elements_.clear();
    }
    sync_folder();
    return elements_;
  }

  bool add(Element element, Lock& /*lock*/) override {
    Words next = elements_;
    next.push_back(element);
    next.push_back(checksum_of(next));
    if (has("truncates-in-place") || has("overwrites-in-place")) {
      if (!write_file("state", next, has("truncates-in-place") ? O_TRUNC : 0)) return false;
    } else if (!write_file("new", next, O_TRUNC, !has("renames-unsynced-file")) ||
               ::rename("new", "state") != 0) {
      return false;
    }
    if (!has("unsynced-rename")) sync_folder();
    elements_.push_back(element);
    return true;
  }

 private:
  std::vector<Element> elements_;
};

// Has a file for each element, which gets its name when it is complete. So an invalid file is
// damage.
class Files final : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override {
    std::vector<Element> elements;
    for (const auto& entry : std::filesystem::directory_iterator(".")) {
      const Words record = read_file(entry.path());
      errno = EBADMSG;
      require(is_sealed(record) || (has("no-checksum") && !record.empty()), entry.path().c_str());
      elements.push_back(element_of(record));
    }
    sync_folder();
    return elements;
  }

  bool add(Element element, Lock& /*lock*/) override {
    const int file = ::open(".", O_TMPFILE | O_WRONLY, 0600);
    if (file < 0) return false;
    bool is_stored = write_all(file, Record(element).words, 0);
    if (is_stored && !has("links-unsynced-file")) sync_file(file);
    is_stored =
        is_stored && ::linkat(AT_FDCWD, ("/proc/self/fd/" + std::to_string(file)).c_str(), AT_FDCWD,
                              std::to_string(element).c_str(), AT_SYMLINK_FOLLOW) == 0;
    // The link has changed the file's count of names.
    if (is_stored && !has("links-unsynced-file")) sync_file(file);
    ::close(file);
    if (is_stored) sync_folder();
    return is_stored;
  }
};

// Has an empty file for each element, whose name is all that it needs.
class Names final : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override {
    std::vector<Element> elements;
    for (const auto& entry : std::filesystem::directory_iterator("."))
      elements.push_back(std::stoull(entry.path().filename()));
    sync_folder();
    return elements;
  }

  bool add(Element element, Lock& /*lock*/) override {
    if (!write_file(std::to_string(element).c_str(), {}, 0)) return false;
    if (!has("unsynced-create")) sync_folder();
    return true;
  }
};

// Fills the slots of a mapped file of a fixed size. It makes no call to write while it serves.
class Mapped final : public WithBug {
 public:
  using WithBug::WithBug;

  std::vector<Element> recover() override {
    Words words = read_file("table");
    words.resize(kSlotWords * kSlots);
    std::vector<Element> elements;
    for (std::size_t slot = 0; slot < kSlots; ++slot) {
      if (!is_sealed(std::span(words).subspan(slot * kSlotWords, kSlotWords))) continue;
      elements.push_back(words[slot * kSlotWords]);
      next_ = slot + 1;
    }
    replace_file("table", words);
    void* const start = ::mmap(nullptr, words.size() * sizeof(Word), PROT_READ | PROT_WRITE,
                               MAP_SHARED, ::open("table", O_RDWR), 0);
    require(start != MAP_FAILED, "mmap");
    table_ = {static_cast<Word*>(start), words.size()};
    return elements;
  }

  bool add(Element element, Lock& /*lock*/) override {
    if (next_ == kSlots) return false;
    const std::size_t first = kSlotWords * next_++;
    const std::span<Word> slot = table_.subspan(first, kSlotWords);
    slot.front() = element;
    slot.back() = checksum_of(slot.first(kSlotWords - 1));
    const std::size_t page =
        has("syncs-wrong-range") ? 0 : first - first % (kPageBytes / sizeof(Word));
    require(::msync(&table_[page], kPageBytes, MS_SYNC) == 0, "msync");
    return true;
  }

 private:
  static constexpr std::size_t kSlotWords = 4;
  static constexpr std::size_t kSlots = 4096;

  std::span<Word> table_;
  std::size_t next_ = 0;
};

}  // namespace

void require(bool has_succeeded, const char* call) {
  if (has_succeeded) return;
  std::perror(call);
  ::_exit(1);
}

std::unique_ptr<Engine> make_engine(const std::string& name, const std::string& bug) {
  if (name == "log") return std::make_unique<Log>(bug);
  if (name == "refusing-log") return std::make_unique<RefusingLog>(bug);
  if (name == "synchronous-log") return std::make_unique<SynchronousLog>(bug);
  if (name == "group-log") return std::make_unique<GroupLog>(bug);
  if (name == "versioned-log") return std::make_unique<VersionedLog>(bug);
  if (name == "removed-journal") return std::make_unique<JournalledLog>(bug, /*unlinks=*/true);
  if (name == "emptied-journal") return std::make_unique<JournalledLog>(bug, /*unlinks=*/false);
  if (name == "small-log") return std::make_unique<SmallLog>(bug);
  if (name == "snapshot") return std::make_unique<Snapshot>(bug);
  if (name == "files") return std::make_unique<Files>(bug);
  if (name == "names") return std::make_unique<Names>(bug);
  if (name == "mapped") return std::make_unique<Mapped>(bug);
  return nullptr;
}

}  // namespace tiny
