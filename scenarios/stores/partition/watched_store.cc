#include "scenarios/stores/partition/watched_store.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/host/image.h"
#include "nodes/partition/host/storage.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kStoredRows = "stored rows follow the model";
constexpr std::uint64_t kCommitsBetweenChecks = 64;

void for_each_in(const StoreMirror& mirror, const partition::Span& span, const auto& take) {
  for (auto one = mirror.content.lower_bound(span.from);
       one != mirror.content.end() && one->first < span.to; ++one)
    take(one->first, one->second);
}

std::vector<mkv::Record> records_in(const StoreMirror& mirror) {
  std::vector<mkv::Record> records;
  for_each_in(
      mirror, partition::span_of_space(partition::kRecordSpace),
      [&](const Bytes&, const Bytes& value) { records.emplace_back().ParseFromString(value); });
  return records;
}

bool has_model_rows(const StoreMirror& mirror, const mkv::Record& record) {
  const mkv::GroupState& state = record.state();
  const auto expected = mirror.model->rows().stored(state.shape(), state.timestamp());
  std::size_t count = 0;
  bool is_equal = true;
  for (const mkv::Extent& extent : record.extents()) {
    for_each_in(mirror, partition::span_of(extent), [&](BytesView key, const Bytes& value) {
      const mkv::Row row = partition::decode_row(key.substr(partition::kPrefixBytes), value);
      // Without this flag, the row would never be swept.
      is_equal &= row.expires() == 0 || state.has_expiry();
      if (!reference::is_alive(row, state.timestamp())) return;
      is_equal &= count < expected.size() && reference::are_equal(row, *expected[count]);
      ++count;
    });
  }
  return is_equal && count == expected.size();
}

bool has_model_binlog(const StoreMirror& mirror, std::uint64_t number, const mkv::Shape& shape,
                      std::uint64_t position, std::uint64_t last) {
  const reference::Frame* const group = mirror.model->find_group(shape);
  bool is_equal = true;
  for_each_in(mirror, partition::span_of(number), [&](const Bytes&, const Bytes& value) {
    ++position;
    is_equal &= group != nullptr && group->changes->contains(position) &&
                group->changes->at(position).SerializeAsString() == value;
  });
  return is_equal && position == last;
}

bool has_model_binlogs(const StoreMirror& mirror, const mkv::Record& record) {
  const mkv::GroupState& state = record.state();
  bool is_equal =
      record.merged_size() == state.merged_size() &&
      has_model_binlog(mirror, record.binlog(), state.shape(), state.dropped(), state.position());
  for (int i = 0; is_equal && i < state.merged_size(); ++i) {
    const mkv::BinlogInfo& log = state.merged(i).info();
    mkv::Shape source = state.shape();
    source.set_group(state.merged(i).group());
    is_equal = has_model_binlog(mirror, record.merged(i).number(), source, log.dropped(),
                                log.last().position());
  }
  return is_equal;
}

class ShortPages final : public state_store::View {
 public:
  ShortPages(std::shared_ptr<state_store::View> view, std::size_t rows)
      : view_(std::move(view)), rows_(rows) {}

  Result<std::optional<Bytes>> get(Yield& yield, BytesView key) override {
    return view_->get(yield, key);
  }
  Result<state_store::Page> scan(Yield& yield, BytesView from, BytesView to,
                                 std::size_t count) override {
    return view_->scan(yield, from, to, std::min(count, rows_));
  }

 private:
  std::shared_ptr<state_store::View> view_;
  std::size_t rows_;
};

class WatchedStore final : public state_store::StateStore {
 public:
  WatchedStore(std::unique_ptr<StateStore> store, std::shared_ptr<StoreMirror> mirror,
               std::size_t page_rows)
      : store_(std::move(store)), mirror_(std::move(mirror)), page_rows_(page_rows) {}

  Status open(Yield& yield) override {
    if (Status opened = store_->open(yield); !opened) return opened;
    std::map<Bytes, Bytes> content;
    Status read = partition::for_pages(yield, *store_->view(), {"a", "z"},
                                       [&](const state_store::Page& page) {
                                         content.insert(page.begin(), page.end());
                                         return Status();
                                       });
    if (!read) return read;
    mirror_->content = std::move(content);
    mirror_->check();
    return {};
  }

  std::shared_ptr<state_store::View> view() override {
    return std::make_shared<ShortPages>(store_->view(), page_rows_);
  }

  // A crash may end the store's history after any commit, so each must leave a valid state.
  Status commit(Yield& yield, const state_store::Writes& writes) override {
    if (Status done = store_->commit(yield, writes); !done) return done;
    bool is_due = ++commits_ % kCommitsBetweenChecks == 0;
    for (const auto& [key, value] : writes) {
      if (value) {
        mirror_->content[key] = *value;
      } else {
        mirror_->content.erase(key);
      }
      is_due |= key.starts_with(partition::kGarbageSpace);
    }
    if (is_due) mirror_->check();
    return {};
  }

  Status flush(Yield& yield) override {
    const std::vector<mkv::Record> records = records_in(*mirror_);
    if (Status done = store_->flush(yield); !done) return done;
    for (const mkv::Record& record : records) {
      std::uint64_t& saved = mirror_->saved_versions[record.state().shape().group()];
      saved = std::max(saved, record.state().shape().version());
    }
    return {};
  }

  std::uint64_t flush_bytes() const override { return store_->flush_bytes(); }
  std::uint64_t bytes() const override { return store_->bytes(); }
  void free_space(const std::function<bool()>& is_wanted) override {
    store_->free_space(is_wanted);
  }

 private:
  std::unique_ptr<StateStore> store_;
  std::shared_ptr<StoreMirror> mirror_;
  std::size_t page_rows_;
  std::uint64_t commits_ = 0;
};

}  // namespace

void StoreMirror::check() const {
  std::vector<partition::Span> used;
  for (const mkv::Record& record : records_in(*this)) {
    for (const mkv::Extent& extent : record.extents()) used.push_back(partition::span_of(extent));
    used.push_back(partition::span_of(record.binlog()));
    for (const auto& merged : record.merged()) used.push_back(partition::span_of(merged.number()));
    if (model == nullptr || record.ended() != 0) continue;
    const bool has_rows = has_model_rows(*this, record);
    if (has_rows && has_model_binlogs(*this, record)) continue;
    fail(kStoredRows, "has " + std::string(has_rows ? "a wrong binlog" : "wrong rows") + " of " +
                          reference::group_name(record.state().shape()) + " after entry " +
                          std::to_string(record.applied()));
  }
  for_each_in(*this, partition::span_of_space(partition::kLoadedSpace),
              [&](const Bytes& /*key*/, const Bytes& stored) {
                mkv::Record loaded;
                if (!loaded.ParseFromString(stored)) fail(kStoredRows, "has a damaged snapshot");
                used.push_back(partition::image_span(loaded.binlog() - 1));
              });
  std::vector<partition::Span> garbage;
  for_each_in(*this, partition::span_of_space(partition::kGarbageSpace),
              [&](const Bytes& key, const Bytes& to) { garbage.push_back({key.substr(1), to}); });
  for_each_in(*this, partition::span_of_space('r'), [&](const Bytes& key, const Bytes&) {
    const auto has_key = [&](const partition::Span& one) {
      return key >= one.from && key < one.to;
    };
    const bool is_used = std::any_of(used.begin(), used.end(), has_key);
    if (is_used != std::any_of(garbage.begin(), garbage.end(), has_key)) return;
    fail(kStoredRows, "stores " + placement::quote(key) +
                          (is_used ? " for a replica, but lists it as garbage"
                                   : " for no replica, and will never erase it"));
  });
}

bool StoreMirror::has_garbage() const {
  // The note of an erased span stays until the next commit.
  bool found = false;
  for_each_in(*this, partition::span_of_space(partition::kLoadedSpace),
              [&](BytesView /*key*/, const Bytes& /*stored*/) { found = true; });
  for_each_in(*this, partition::span_of_space(partition::kGarbageSpace),
              [&](BytesView key, const Bytes& to) {
                found |= content.lower_bound(Bytes(key.substr(1))) != content.lower_bound(to);
              });
  return found;
}

bool StoreMirror::has_expired_rows() const {
  bool found = false;
  for (const mkv::Record& record : records_in(*this)) {
    for (const mkv::Extent& extent : record.extents()) {
      for_each_in(*this, partition::span_of(extent), [&](BytesView key, const Bytes& value) {
        found |=
            !reference::is_alive(partition::decode_row(key, value), record.state().timestamp());
      });
    }
  }
  return found;
}

std::unique_ptr<state_store::StateStore> watch_store(std::unique_ptr<state_store::StateStore> store,
                                                     std::shared_ptr<StoreMirror> mirror,
                                                     std::size_t page_rows) {
  return std::make_unique<WatchedStore>(std::move(store), std::move(mirror), page_rows);
}

}  // namespace plumbline::scenarios
