#include "nodes/ring/backup.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/node.h"
#include "nodes/ring/scanner.h"

namespace plumbline::ring {
namespace {

constexpr const char* kStoreName = "ring";
constexpr std::size_t kTimeBytes = sizeof(std::int64_t);
constexpr std::size_t kRestoredAtOnceBytes = 512 << 10;
constexpr Duration kFirstPageWithin = seconds(2);

struct ScannedPages {
  Result<bool> operator()(Yield& yield, const backup::TakeRecord& add) {
    Status added =
        std::exchange(has_begun, true) ? Status() : add("", node.options().merger->name());
    for (std::size_t i = 0; added && i < page.pairs.size(); ++i) {
      const quorum::Copy& copy = page.pairs[i].copy;
      Bytes value;
      append_number(value, copy.version.time);
      added = add(page.pairs[i].key, value + copy.value.value_or(""));
    }
    if (!added) return added.error();
    if (!page.next) return false;
    auto next = node.scanner().scan(yield, *page.next, world.clock.now() + node.options().timeout);
    if (!next) return next.error();
    page = std::move(*next);
    return true;
  }

  World& world;
  Node& node;
  Scanned page;
  bool has_begun = false;
};

Status check_record(const Options& options, BytesView key, BytesView value) {
  if (!key.empty())
    return key.size() <= kKeyBytesMax && value.size() >= kTimeBytes ? Status()
                                                                    : backup::unknown_records();
  if (value == options.merger->name()) return {};
  return Error{Errc::kInvalid, "the backup is of a ring with the merger " + Bytes(value) +
                                   "; start the node with the same --merger"};
}

Error interrupted(const TakeAdvice& advised) {
  return {Errc::kInvalid, advise(advised, "a restore was interrupted in this data directory",
                                 {Advice::Action::kRepeatRestore})};
}

Status check_may_restore(Yield& yield, Storage& storage, const Options& options) {
  if (find_member(founding_record(options).members, options.self.node) == nullptr) {
    return Error{Errc::kInvalid,
                 "only the first members of a new ring restore a backup; leave out --restore"};
  }
  const Result<Page> rows = storage.scan(yield, kCopiesBegin, "\xff", 1);
  if (!rows) return rows.error();
  if (rows->rows.empty() && storage.abandoned().empty()) return {};
  return Error{Errc::kInvalid, advise(options.advised, "the data directory has a store already",
                                      {Advice::Action::kDropFlag, options.self.node, "--restore"})};
}

// The store that has made the backup may have been full, so these rows may use a part of the
// reserve.
Status write_copies(Yield& yield, Storage& storage, const std::vector<Row>& rows) {
  if (!storage.has_space_for_copies()) {
    if (Status made = storage.make_space(yield); !made) return made;
  }
  if (storage.has_space_for_copies()) return storage.write(yield, rows);
  return Error{
      Errc::kNoSpace,
      "the node's share of the backup does not fit; restore it on an empty, larger volume"};
}

Status write_share(Yield& yield, Storage& storage, const Options& options) {
  const hash_ring::Layout layout(founding_record(options), options.hash);
  std::vector<Row> rows;
  std::size_t bytes = 0;
  const auto take = [&](BytesView key, BytesView value) -> Status {
    if (Status valid = check_record(options, key, value); !valid || key.empty()) return valid;
    const hash_ring::Position position = options.hash(key);
    if (!layout.plan_of(position).has(options.self.node)) return {};
    const quorum::Version version{.time = number_at<std::int64_t>(value, 0), .node = NodeId(1)};
    const Entry entry{Bytes(key), {version, Bytes(value.substr(kTimeBytes))}};
    rows.push_back({row_of(position, key), encode(entry)});
    bytes += rows.back().name.size() + key.size() + value.size();
    if (bytes < kRestoredAtOnceBytes) return {};
    bytes = 0;
    return write_copies(yield, storage, std::exchange(rows, {}));
  };
  if (const auto read = backup::read(yield, *options.backup, kStoreName, take); !read)
    return read.error();
  return rows.empty() ? Status() : write_copies(yield, storage, rows);
}

// No node has started on such rows. They may be of another backup than the next one.
Status remove_interrupted_restore(Yield& yield, Storage& storage) {
  const auto restored = storage.read(yield, kRestoredRow);
  if (!restored) return restored.error();
  if (*restored != Bytes()) return {};
  for (Bytes from = kCopiesBegin; from < kCopiesEnd;) {
    Result<Page> page = storage.scan(yield, from, kCopiesEnd, kRestoredAtOnceBytes);
    if (!page) return page.error();
    for (Row& row : page->rows) row.value.reset();
    if (Status done = page->rows.empty() ? Status() : storage.write(yield, page->rows); !done)
      return done;
    from = page->until;
  }
  return storage.write(yield, {{kRestoredRow}});  // last, so that this can be interrupted too
}

}  // namespace

Result<backup::Downloads::AddPage> begin_backup(Yield& yield, World& world, Node& node) {
  Result<Scanned> first = node.scanner().scan(yield, "", world.clock.now() + kFirstPageWithin);
  if (!first) return first.error();
  return backup::Downloads::AddPage(ScannedPages{world, node, std::move(*first)});
}

Status restore_rows(Yield& yield, Storage& storage, const Options& options) {
  const auto before = storage.read(yield, kRestoredRow);
  if (!before) return before.error();
  const bool was_restored = !before->value_or("").empty();
  const Status allowed = check_may_restore(yield, storage, options);
  if (!allowed && !was_restored) return *before ? interrupted(options.advised) : allowed;
  // While this row is empty, no node starts on the rows, which may be only some of the keys.
  Status done = was_restored ? Status() : storage.write(yield, {{kRestoredRow, ""}});
  if (!done) return done;
  const auto checksum = backup::read(yield, *options.backup, kStoreName,
                                     std::bind_front(check_record, std::cref(options)));
  if (!checksum) {
    if (!was_restored) done = storage.write(yield, {{kRestoredRow}});
    return done ? checksum.error() : done;
  }
  const std::uint64_t ring = combine(mix(*checksum), options.backup->bytes()) | 1;
  if (was_restored) {
    if (*before != hex16(ring)) return allowed;
    options.notice({.text = "ignores --restore, because its ring has begun with that backup"});
    return {};
  }
  done = write_share(yield, storage, options);
  if (done) done = storage.write(yield, {{kRestoredRow, hex16(ring)}});
  if (!done) return done;
  options.notice({Notice::Level::kInfo, "has restored the backup"});
  if (options.founders.size() > options.copies) {
    options.notice({.text = "has restored only its share of the keys; start each of the " +
                            std::to_string(options.founders.size()) +
                            " first members with the same file, otherwise keys are refused"});
  }
  return {};
}

Result<std::uint64_t> create_ring(Yield& yield, World& world, Storage& storage,
                                  const Options& options) {
  if (options.expected_ring != 0 && (!options.backup || options.founders.size() <= 1))
    return Error{Errc::kInvalid,
                 "a new ring gets a new identity; replace --expect-cluster by --no-bootstrap here"};
  if (find_member(founding_record(options).members, options.self.node) == nullptr)
    return Error{Errc::kInvalid, "this node is not in --members; run this command on one that is"};
  Status done = storage.open(yield);
  if (done) done = remove_interrupted_restore(yield, storage);
  const Result<Page> rows = done ? storage.scan(yield, kCopiesBegin, "\xff", 1) : done.error();
  if (!rows) return rows.error();
  if (!rows->rows.empty() || !storage.abandoned().empty())
    return Error{
        Errc::kInvalid,
        "the data directory has a cluster already; start the node, or name an empty directory"};
  const std::uint64_t ring = options.expected_ring != 0
                                 ? options.expected_ring
                                 : world.random.bits(Key("ring.created")) | 1;
  if (options.backup) {
    const auto whole = backup::read(yield, *options.backup, kStoreName,
                                    std::bind_front(check_record, std::cref(options)));
    done = whole ? storage.write(yield, {{kRestoredRow, ""}}) : whole.error();
    if (done) done = write_share(yield, storage, options);
  }
  if (done)
    done = storage.write(
        yield, {{kRestoredRow, hex16(ring) + Bytes(options.backup ? "" : kWithoutBackup)}});
  if (!done) return done.error();
  if (options.backup && options.founders.size() > options.copies && options.expected_ring == 0)
    options.notice({.text = "has restored only its share of the keys; run this command on each "
                            "other member too, with --expect-cluster " +
                            hex16(ring)});
  return ring;
}

Result<std::uint64_t> restored_ring_in(const std::optional<Bytes>& row, const TakeAdvice& advised) {
  if (!row) return std::uint64_t{0};
  if (const auto ring = parse_hex16(row->substr(0, row->find(kWithoutBackup)))) return *ring;
  return interrupted(advised);
}

}  // namespace plumbline::ring
