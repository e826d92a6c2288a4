#include <map>

#include "nodes/ring/storage.h"

namespace plumbline::ring {
namespace {

class MemoryStorage final : public Storage {
 public:
  Status open(Yield& /*yield*/) override { return {}; }

  Result<std::optional<Bytes>> read(Yield& /*yield*/, const Bytes& name) override {
    const auto found = rows_.find(name);
    return found == rows_.end() ? std::nullopt : std::optional(found->second);
  }

  Result<Page> scan(Yield& /*yield*/, const Bytes& from, const Bytes& until,
                    std::size_t bytes) override {
    Page page{.until = until};
    std::size_t taken = 0;
    for (auto row = rows_.lower_bound(from); row != rows_.end() && row->first < until; ++row) {
      if (taken >= bytes) {
        page.until = row->first;
        break;
      }
      page.rows.push_back({row->first, row->second});
      taken += row->second.size();
    }
    return page;
  }

  Status write(Yield& /*yield*/, const std::vector<Row>& rows) override {
    for (const Row& row : rows) {
      if (row.value) {
        rows_[row.name] = *row.value;
      } else {
        rows_.erase(row.name);
      }
    }
    return {};
  }

  Status abandon(Yield& /*yield*/) override { return {}; }

 private:
  std::map<Bytes, Bytes> rows_;
};

}  // namespace

std::unique_ptr<Storage> make_memory_storage() { return std::make_unique<MemoryStorage>(); }

}  // namespace plumbline::ring
