#include "scenarios/stores/ring/disk_mirror.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/percent.h"
#include "nodes/ring/codec.h"

namespace plumbline::scenarios {
namespace {

// The node's rows lie before this name, and from ring::kCopiesBegin on.
constexpr const char* kEndOfRows = "z";

std::optional<Bytes> find_row(const DiskMirror::Rows& rows, const Bytes& name) {
  const auto found = rows.find(name);
  return found == rows.end() ? std::nullopt : std::optional(found->second);
}

class MirroredStorage final : public ring::Storage {
 public:
  MirroredStorage(std::unique_ptr<ring::Storage> storage, DiskMirror& mirror, MirrorHooks hooks)
      : storage_(std::move(storage)), mirror_(mirror), hooks_(std::move(hooks)) {}

  Status open(Yield& yield) override {
    if (Status opened = storage_->open(yield); !opened) return opened;
    const auto page = storage_->scan(yield, ring::kCopiesBegin, kEndOfRows, SIZE_MAX);
    if (!page) return page.error();
    DiskMirror::Rows found;
    for (const ring::Row& row : page->rows) found[row.name] = *row.value;
    if (hooks_.is_damaged()) mirror_.expect_loss();
    if (const auto name = mirror_.load(found)) report("its start", *name);
    return {};
  }

  Result<std::optional<Bytes>> read(Yield& yield, const Bytes& name) override {
    const std::optional<Bytes> before = mirror_.durable(name);
    const std::optional<Bytes> after = find_row(mirror_.rows(), name);
    const std::uint64_t changes = mirror_.changes();
    auto found = storage_->read(yield, name);
    if (found && changes == mirror_.changes() && *found != before && *found != after) {
      report("a read", name);
    }
    return found;
  }

  Result<ring::Page> scan(Yield& yield, const Bytes& from, const Bytes& until,
                          std::size_t bytes) override {
    const bool was_writing = mirror_.is_writing();
    const std::uint64_t changes = mirror_.changes();
    auto page = storage_->scan(yield, from, until, bytes);
    if (!page || was_writing || changes != mirror_.changes() || from >= until) return page;
    const auto is_equal = [](const ring::Row& row, const auto& own) {
      return row.name == own.first && row.value == own.second;
    };
    if (page->until <= from || page->until > until ||
        !std::equal(page->rows.begin(), page->rows.end(), mirror_.rows().lower_bound(from),
                    mirror_.rows().lower_bound(page->until), is_equal)) {
      report("a scan", from);
    }
    return page;
  }

  Status write(Yield& yield, const std::vector<ring::Row>& rows) override {
    if (mirror_.is_writing()) hooks_.differs("begins a write before the last one has succeeded");
    hooks_.begin_write(rows);
    Status written = storage_->write(yield, rows);
    if (written) mirror_.end_write();
    return written;
  }

  Status abandon(Yield& yield) override {
    mirror_.expect_loss();
    return storage_->abandon(yield);
  }
  std::string abandoned() const override { return storage_->abandoned(); }
  bool is_durable() const override { return storage_->is_durable(); }
  bool is_full() const override { return storage_->is_full(); }
  bool has_space_for_copies() const override { return storage_->has_space_for_copies(); }
  std::size_t spare_bytes() const override { return storage_->spare_bytes(); }
  Status make_space(Yield& yield) override { return storage_->make_space(yield); }
  void note_deleted(std::uint64_t bytes) override { storage_->note_deleted(bytes); }
  bool has_much_garbage() const override { return storage_->has_much_garbage(); }
  Status prepare_rewrite(Yield& yield) override { return storage_->prepare_rewrite(yield); }
  Status rewrite(Yield& yield) override { return storage_->rewrite(yield); }

 private:
  void report(const std::string& call, const Bytes& name) const {
    hooks_.differs("finds other data in " + call + " than it has written, at the row " +
                   encode_percent(name));
  }

  const std::unique_ptr<ring::Storage> storage_;
  DiskMirror& mirror_;
  const MirrorHooks hooks_;
};

}  // namespace

std::optional<Bytes> DiskMirror::durable(const Bytes& name) const {
  return replaced_.contains(name) ? replaced_.at(name) : find_row(rows_, name);
}

void DiskMirror::begin_write(const std::vector<ring::Row>& rows) {
  ++changes_;
  for (const ring::Row& row : rows) {
    replaced_.emplace(row.name, find_row(rows_, row.name));
    set_row(row);
  }
}

std::optional<Bytes> DiskMirror::load(const Rows& found) {
  std::vector<ring::Row> differing;
  for (const auto& [name, value] : rows_) {
    if (!found.contains(name)) differing.push_back({name});
  }
  for (const auto& [name, value] : found) {
    if (find_row(rows_, name) != value) differing.push_back({name, value});
  }
  ++changes_;
  std::optional<Bytes> lost;
  for (const ring::Row& row : differing) {
    if (row.value != durable(row.name)) lost = row.name;
    set_row(row);
  }
  replaced_.clear();
  if (lost) old_disk_ = state_.past.disk;
  return std::exchange(expects_loss_, false) ? std::nullopt : lost;
}

void DiskMirror::set_row(const ring::Row& row) {
  if (row.name == ring::kStateRow) {
    const auto state = row.value ? ring::decode_state(*row.value) : ring::State();
    PLUMB_ASSERT(state.has_value(), "a node can read the state that it writes");
    state_ = *state;
  } else if (row.name.starts_with(ring::kCopiesBegin) && (row.value || rows_.contains(row.name))) {
    const auto entry = ring::decode_entry(row.value ? *row.value : rows_.at(row.name));
    PLUMB_ASSERT(entry.has_value(), "a node can read the copies that it writes");
    copies_.erase(entry->key);
    if (row.value) copies_[entry->key] = {entry->copy, row.name, hash_bytes(*row.value), changes_};
  }
  rows_.erase(row.name);
  if (row.value) rows_[row.name] = *row.value;
}

std::unique_ptr<ring::Storage> with_mirror(std::unique_ptr<ring::Storage> storage,
                                           DiskMirror& mirror, MirrorHooks hooks) {
  return std::make_unique<MirroredStorage>(std::move(storage), mirror, std::move(hooks));
}

}  // namespace plumbline::scenarios
