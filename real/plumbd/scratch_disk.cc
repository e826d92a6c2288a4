#include "real/plumbd/scratch_disk.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/fiber/fiber.h"

namespace plumbline::process {
namespace {

constexpr std::uint64_t kScratchPageBytes = 4096;

struct ScratchContent {
  std::string origin;  // its path on the base; empty for a new file
  bool is_measured = false;
  std::uint64_t inherited = 0;  // bytes of the origin that still count
  std::uint64_t size = 0;
  std::map<std::uint64_t, Bytes> pages;  // those that were written, by their offset
};

class ScratchFile final : public File {
 public:
  ScratchFile(std::mutex& mutex, std::shared_ptr<ScratchContent> content,
              std::unique_ptr<File> origin)
      : mutex_(mutex), content_(std::move(content)), origin_(std::move(origin)) {}

  Result<std::size_t> read(Yield&, std::uint64_t offset, std::span<char> into) override {
    const std::lock_guard lock(mutex_);
    into = into.first(std::min(into.size(), content_->size - std::min(offset, content_->size)));
    if (const Status done = read_origin(offset, into); !done) return done.error();
    const std::uint64_t end = offset + into.size();
    for (auto page = content_->pages.lower_bound(offset - offset % kScratchPageBytes);
         page != content_->pages.end() && page->first < end; ++page) {
      const std::uint64_t from = std::max(offset, page->first);
      page->second.copy(into.data() + (from - offset), end - from, from - page->first);
    }
    return into.size();
  }

  Status write(Yield&, std::uint64_t offset, BytesView bytes) override {
    const std::lock_guard lock(mutex_);
    while (!bytes.empty()) {
      const std::uint64_t within = offset % kScratchPageBytes;
      const auto [page, is_new] =
          content_->pages.try_emplace(offset - within, kScratchPageBytes, '\0');
      if (Status done = is_new ? read_origin(page->first, page->second) : Status(); !done)
        return done;
      const std::size_t count =
          bytes.copy(page->second.data() + within, kScratchPageBytes - within);
      bytes.remove_prefix(count);
      offset += count;
      content_->size = std::max(content_->size, offset);
    }
    return {};
  }

  Status sync(Yield&) override { return {}; }

  Status allocate(Yield&, std::uint64_t size) override {
    const std::lock_guard lock(mutex_);
    content_->size = std::max(content_->size, size);
    return {};
  }

  Status truncate(Yield&, std::uint64_t size) override {
    const std::lock_guard lock(mutex_);
    content_->size = size;
    content_->inherited = std::min(content_->inherited, size);
    auto& pages = content_->pages;
    pages.erase(pages.lower_bound(size), pages.end());
    if (const auto last = pages.find(size - size % kScratchPageBytes); last != pages.end()) {
      last->second.erase(size % kScratchPageBytes).resize(kScratchPageBytes);
    }
    return {};
  }

  Result<std::uint64_t> size(Yield&) override {
    const std::lock_guard lock(mutex_);
    return content_->size;
  }

 private:
  Status read_origin(std::uint64_t offset, std::span<char> into) {
    std::fill(into.begin(), into.end(), '\0');
    if (offset >= content_->inherited) return {};
    const auto got = origin_->read(Yield::never(), offset,
                                   into.first(std::min(into.size(), content_->inherited - offset)));
    return got ? Status() : got.error();
  }

  std::mutex& mutex_;
  std::shared_ptr<ScratchContent> content_;
  std::unique_ptr<File> origin_;
};

class ScratchDisk final : public Disk {
 public:
  explicit ScratchDisk(Disk& base) : base_(base) {}

  Status inherit(const std::string& path) {
    const auto names = base_.list(Yield::never(), path);
    if (!names && names.error().code != Errc::kNotFound) return names.error();
    names_[path] =
        names ? nullptr : std::make_shared<ScratchContent>(ScratchContent{.origin = path});
    if (!names) return {};
    for (const std::string& name : *names) {
      if (name == "lost+found") continue;  // only root may list it
      if (Status done = inherit(inside(path) + name); !done) return done;
    }
    return {};
  }

  Result<std::unique_ptr<File>> open(Yield&, std::string_view path, OpenMode mode) override {
    const std::lock_guard lock(mutex_);
    if (mode == OpenMode::kCreate) {
      if (const Status added = add(path, std::make_shared<ScratchContent>()); !added)
        return added.error();
    }
    const auto found = names_.find(path);
    if (found == names_.end()) return absent(path);
    if (found->second == nullptr) return Error{Errc::kInvalid, found->first + " is no file"};
    ScratchContent& content = *found->second;
    std::unique_ptr<File> origin;
    if (!content.origin.empty()) {
      auto opened = base_.open(Yield::never(), content.origin, OpenMode::kRead);
      const Result<std::uint64_t> size = opened ? (*opened)->size(Yield::never()) : opened.error();
      if (!size) return size.error();
      if (!std::exchange(content.is_measured, true)) content.size = content.inherited = *size;
      origin = std::move(*opened);
    }
    return std::unique_ptr<File>(
        std::make_unique<ScratchFile>(mutex_, found->second, std::move(origin)));
  }

  Status remove(Yield&, std::string_view path) override {
    const std::lock_guard lock(mutex_);
    if (!below(path).empty()) return Error{Errc::kInvalid, std::string(path) + " is not empty"};
    return names_.erase(std::string(path)) != 0 ? Status() : absent(path);
  }

  Status rename(Yield&, std::string_view from, std::string_view to) override {
    const std::lock_guard lock(mutex_);
    if (!names_.contains(from)) return absent(from);
    const auto move = [this](const std::string& old_path, const std::string& new_path) {
      const auto old = names_.extract(old_path);
      names_[new_path] = old.mapped();
    };
    for (const std::string& rest : below(from)) move(inside(from) + rest, inside(to) + rest);
    move(std::string(from), std::string(to));
    return {};
  }

  Status link(Yield&, std::string_view from, std::string_view to) override {
    const std::lock_guard lock(mutex_);
    const auto found = names_.find(from);
    return found == names_.end() ? absent(from) : add(to, found->second);
  }

  Status make_directory(Yield&, std::string_view path) override {
    const std::lock_guard lock(mutex_);
    return add(path, nullptr);
  }

  Status sync_directory(Yield&, std::string_view) override { return {}; }

  Result<std::vector<std::string>> list(Yield&, std::string_view path) override {
    const std::lock_guard lock(mutex_);
    const auto found = names_.find(path);
    if (found == names_.end() || found->second != nullptr) return absent(path);
    std::vector<std::string> names = below(path);
    std::erase_if(names,
                  [](const std::string& name) { return name.find('/') != std::string::npos; });
    return names;
  }

 private:
  static std::string inside(std::string_view path) {
    return path.empty() ? "" : std::string(path) + "/";
  }
  static Error absent(std::string_view path) { return {Errc::kNotFound, std::string(path)}; }

  Status add(std::string_view path, std::shared_ptr<ScratchContent> content) {
    if (names_.emplace(path, std::move(content)).second) return {};
    return Error{Errc::kExists, std::string(path)};
  }

  // At any depth, relative to `path`.
  std::vector<std::string> below(std::string_view path) const {
    const std::string prefix = inside(path);
    std::vector<std::string> paths;
    for (auto at = names_.upper_bound(prefix); at != names_.end() && at->first.starts_with(prefix);
         ++at) {
      paths.push_back(at->first.substr(prefix.size()));
    }
    return paths;
  }

  Disk& base_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<ScratchContent>, std::less<>> names_;  // null: a folder
};

}  // namespace

Result<std::unique_ptr<Disk>> make_scratch_disk(Disk& base) {
  auto disk = std::make_unique<ScratchDisk>(base);
  if (const Status listed = disk->inherit(""); !listed) return listed.error();
  return std::unique_ptr<Disk>(std::move(disk));
}

}  // namespace plumbline::process
