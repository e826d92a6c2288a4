// SQLite logs each page that a transaction changes, and a batch is one transaction. If its keys are
// scattered, that is many times the size of the batch.

#include <algorithm>
#include <optional>
#include <string>

#include "nodes/controller/namespaces/command.h"
#include "nodes/controller/namespaces/machine.h"
#include "nodes/storage/sqlite_pages.h"

namespace plumbline::namespaces {
namespace {

// A leaf each of the keys, of their index, and of the index of the history.
constexpr std::uint64_t kPagesPerItem = 3;
// The row and the index of the keys, and those of the history.
constexpr std::uint64_t kCopiesOfName = 4;
constexpr std::uint64_t kBytesBesideRows = 128;
// An index keeps a longer name on a page of its own.
constexpr std::uint64_t kNameBytesInLeaf = 960;

std::uint64_t added_bytes(const Command& command, const Item& item) {
  const std::uint64_t name = command.space.size() + item.key.size();
  const std::uint64_t names =
      (name > kNameBytesInLeaf ? storage::kSqlitePageBytes : 0) + kCopiesOfName * name / 2;
  if (!item.value) return kBytesBesideRows + names;
  return 2 * (kBytesBesideRows + names) + item.value->data.size();
}

}  // namespace

machine::Demand Machine::demand_of(BytesView command, bool /*is_tight*/) const {
  const std::optional<Command> decoded = decode_command(command);
  return decoded && decoded->writes.size() > 1 ? machine::Demand::kPassing : machine::Demand::kNone;
}

Result<machine::Weight> Machine::weigh(Yield& yield, BytesView bytes, std::uint64_t room) const {
  const Command command = *decode_command(bytes);
  const storage::SqliteStore& store = tables_->store();
  const auto [pages, log_pages] = store.sizes();
  // The file of SQLite's log keeps its space, and a checkpoint empties it when space is short.
  const bool is_emptied = room < 2 * log_pages * storage::kSqlitePageBytes;
  const std::uint64_t unused =
      store.log_file_pages() - std::min(store.log_file_pages(), is_emptied ? 0 : log_pages);
  const std::uint64_t most = room + std::min(UINT64_MAX - room, unused * storage::kSqlitePageBytes);
  // Counts the first items that fit. `replaced` returns the size of an item's present value.
  const auto count = [&, pages = pages](const auto& replaced) {
    std::uint64_t items = 0;
    std::uint64_t added = 0;
    std::uint64_t moved = 0;
    for (const Item& item : command.writes) {
      added += added_bytes(command, item);
      moved = std::min<std::uint64_t>(moved + replaced(item), kReplacedBytesMax);
      const std::uint64_t changed = std::min(pages, (items + 1) * kPagesPerItem);
      if (changed * storage::kSqlitePageBytes + added + moved > most) break;
      ++items;
    }
    return items;
  };
  std::uint64_t fitting = count([](const Item&) { return kValueBytesMax; });
  if (fitting < command.writes.size()) {
    const Status read = show(yield, [&](const Tables& tables) {
      fitting = count([&](const Item& item) {
        const std::optional<Entry> entry = tables.find(command.space, item.key);
        return entry ? entry->value.data.size() : 0;
      });
    });
    if (!read) return read.error();
  }
  if (fitting == command.writes.size()) return machine::Weight();
  // There may be a little less room when the client tries again. A single item is not weighed.
  const std::uint64_t advised = std::max<std::uint64_t>(fitting - fitting / 8, 1);
  return machine::Weight{
      UINT64_MAX, "split the batch; its first " + std::to_string(advised) + " items would fit"};
}

}  // namespace plumbline::namespaces
