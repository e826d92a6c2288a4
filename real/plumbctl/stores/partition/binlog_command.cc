#include "real/plumbctl/stores/partition/binlog_command.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iostream>
#include <utility>

#include "nodes/base/typed_text.h"
#include "nodes/partition/client/backup.h"
#include "real/plumbctl/stores/partition/partitions.h"

namespace plumbline::ctl {
namespace {

using partition::BinlogFollower;

constexpr Duration kBinlogPoll = milliseconds(100);
constexpr Duration kCursorEvery = seconds(1);

// A line at a time, so that a kill leaves whole lines in a pipe.
Status print_whole_line(const std::string& line) {
  std::fputs(line.c_str(), stdout);
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return {};
  return Error{Errc::kReset,
               std::string("cannot write to standard output: ") + std::strerror(errno)};
}

Status print_change(std::uint64_t partition, const mkv::Change& change) {
  return print_whole_line(partition::to_line(partition, change));
}

Report binlog_failure(const Error& error) {
  if (error.code == Errc::kIo)
    return {Outcome::kUnreachable, error.detail + "; continue with --resume"};
  return {error.code == Errc::kReset ? Outcome::kUsage : Outcome::kRefused, error.detail};
}

// Nothing if the file is empty.
Result<std::optional<BinlogFollower>> read_earlier_output(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& input = path == "-" ? std::cin : file;
  std::optional<BinlogFollower> follower;
  bool has_lines = false;
  std::string text;
  for (std::uint64_t number = 1; std::getline(input, text); ++number) {
    // This file has no limit, so it is read by lines, which would cut the characters of UTF-16.
    if (text.find('\0') != std::string::npos)
      return Error{Errc::kInvalid, path + " has zero bytes, as UTF-16 has; save it as UTF-8"};
    const auto lines = split_typed_lines(text);
    if (!lines) return Error{Errc::kInvalid, path + " " + lines.error().detail};
    for (const std::string& line : *lines) {
      if (trimmed(line).empty()) continue;
      has_lines = true;
      if (const Status taken = partition::resume_after(follower, line); !taken)
        return Error{Errc::kInvalid,
                     path + ":" + std::to_string(number) + ": " + taken.error().detail};
    }
  }
  if (!input.eof()) return Error{Errc::kInvalid, path + ": " + std::strerror(errno)};
  if (follower || !has_lines) return follower;
  return Error{Errc::kInvalid, path + " has no line with a cursor; give more of the output"};
}

class BinlogPrinter {
 public:
  BinlogPrinter(Session& session, Yield& yield, partition::Client& store, bool follow)
      : session_(session), yield_(yield), store_(store), follow_(follow) {}

  // A partition that was merged away is not listed, but another one may keep its binlog.
  std::optional<Bytes> find_start(std::uint64_t id) {
    const std::vector<mkv::Partition> all = store_.list(yield_, session_.deadline());
    for (const mkv::Partition& one : all) {
      if (one.id() == id) return one.start();
    }
    mkv::BinlogPlace place;
    place.set_partition(id);
    for (const mkv::Partition& one : all) {
      if (one.stages().empty()) continue;
      place.set_start(one.start());
      if (const auto page = partition::read_binlog_page(read_, place))
        return page->binlog().last().start();
    }
    return std::nullopt;
  }

  Report print_partition(mkv::BinlogRequest request) {
    const std::string name = "partition " + std::to_string(request.partition());
    for (std::optional<std::uint64_t> last;;) {
      const partition::Outcome page = read_(request);
      const mkv::Response& response = page.response;
      const std::string next = std::to_string(request.position());
      if (response.status() == mkv::NOT_FOUND ||
          (response.has_partition() && response.partition().id() == 0)) {
        return {Outcome::kAbsent, name + " was merged or removed; its changes from position " +
                                      next + " on cannot be read"};
      }
      if (page.is_invalid) return {Outcome::kRefused, page.detail};
      if (response.status() != mkv::SUCCESS)
        return {Outcome::kUnreachable, page.detail + "; continue with --from " + next};
      request.set_position(response.position() + 1);
      for (const mkv::Change& change : response.changes()) {
        if (const Status printed = print_change(request.partition(), change); !printed)
          return binlog_failure(printed.error());
        if (follow_ && !change.turn().children().empty())
          std::fputs((name + " was split; to follow all its keys, omit the id\n").c_str(), stderr);
        request.set_position(change.position() + 1);
      }
      if (!last) last = response.position();
      if (!follow_ && request.position() > *last) return {.is_printed = true};
      if (request.position() <= response.position()) continue;
      if (const mkv::BinlogPlace& heir = response.binlog().heir(); heir.partition() != 0) {
        return {Outcome::kAbsent, name + " was merged, and has no more changes; continue with " +
                                      "`plumbctl binlog " + std::to_string(heir.partition()) +
                                      " --from " + std::to_string(heir.position()) + "`"};
      }
      pause();
    }
  }

  Result<mkv::BinlogCursor> find_cursor(placement::Range range) {
    for (const Instant end = session_.next_deadline();; pause()) {
      auto cursor = partition::find_oldest_cursor(read_, store_.list_ranges(yield_, end), range);
      if (cursor) cursor->set_store(store_.store());
      if (cursor || cursor.error().code != Errc::kIo || now() >= end) return cursor;
    }
  }

  // The output begins with a cursor, so that each prefix of it can be resumed.
  Status print_range(BinlogFollower& follower) {
    std::string printed;
    Instant next_cursor = now();
    for (bool is_done = false;;) {
      if (is_done || now() >= next_cursor) {
        next_cursor = now() + kCursorEvery;
        const std::string line = partition::to_line(follower.cursor());
        Status done = std::exchange(printed, line) == line ? Status() : print_whole_line(line);
        if (!done || is_done) return done;
      }
      const Result<bool> is_behind = follower.advance(read_, print_change);
      if (!is_behind) return is_behind.error();
      is_done = !*is_behind && !follow_;
      if (!*is_behind && follow_) pause();
    }
  }

 private:
  Instant now() const { return session_.world().clock.now(); }
  void pause() { session_.world().tasks.sleep_until(yield_, now() + kBinlogPoll); }

  Session& session_;
  Yield& yield_;
  partition::Client& store_;
  const bool follow_;
  const partition::ReadBinlog read_ = [this](const mkv::BinlogRequest& request) {
    return store_.binlog(yield_, request, session_.next_deadline());
  };
};

}  // namespace

Report print_binlog(Session& session, std::uint64_t id, std::uint64_t from, bool follow) {
  return with_partitions(session, [&](Yield& yield, partition::Client& store) -> Report {
    BinlogPrinter printer(session, yield, store, follow);
    const std::optional<Bytes> start = printer.find_start(id);
    if (!start) {
      return {Outcome::kAbsent,
              "there is no partition " + std::to_string(id) + "; plumbctl status lists them"};
    }
    mkv::BinlogRequest request;
    request.set_key(*start);
    request.set_partition(id);
    request.set_position(from);
    request.set_accepts_merged(true);
    return printer.print_partition(std::move(request));
  });
}

Report print_range_binlog(Session& session, placement::Range range,
                          const std::optional<std::string>& resume, bool follow) {
  if (range.empty()) {
    return {Outcome::kUsage, "--end " + placement::quote(range.end) +
                                 " is not greater than --start " + placement::quote(range.start)};
  }
  // The store is found first, because a long file would use up the time for that.
  return with_partitions(session, [&](Yield& yield, partition::Client& store) -> Report {
    Result<std::optional<BinlogFollower>> earlier = std::optional<BinlogFollower>();
    if (resume) earlier = read_earlier_output(*resume);
    if (!earlier) return {Outcome::kUsage, "--resume " + earlier.error().detail};
    BinlogPrinter printer(session, yield, store, follow);
    const auto cursor = *earlier ? (*earlier)->cursor() : printer.find_cursor(range);
    if (!cursor) return binlog_failure(cursor.error());
    if (range != placement::Range() && range != placement::range_of(*cursor)) {
      return {Outcome::kUsage, "--resume " + *resume + " follows " +
                                   placement::describe(placement::range_of(*cursor)) +
                                   "; omit --start and --end"};
    }
    BinlogFollower follower(*cursor);
    const Status printed = printer.print_range(follower);
    return printed ? Report{.is_printed = true} : binlog_failure(printed.error());
  });
}

}  // namespace plumbline::ctl
