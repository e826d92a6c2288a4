#include "nodes/storage/options_in_memory.h"

#include <rocksdb/env.h>

#include <cstdint>
#include <string>

namespace plumbline::storage {
namespace {

class OptionsInMemory final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "plumbline.options"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    // Made only now because it reads the real clock. A simulated node writes no options.
    if (is_new_options(path) && !memory_)
      memory_.reset(rocksdb::NewMemEnv(rocksdb::Env::Default()));
    return files_of(path).NewWritableFile(path, options, result, debug);
  }
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* debug) override {
    return files_of(path).NewSequentialFile(path, options, result, debug);
  }
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                std::uint64_t* size, rocksdb::IODebugContext* debug) override {
    return files_of(path).GetFileSize(path, options, size, debug);
  }
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    return files_of(from).RenameFile(from, to, options, debug);
  }

 private:
  static bool is_new_options(const std::string& path) {
    return path.ends_with(".dbtmp") && path.substr(path.rfind('/') + 1).starts_with("OPTIONS-");
  }
  rocksdb::FileSystem& files_of(const std::string& path) {
    return is_new_options(path) && memory_ ? *memory_->GetFileSystem() : *target();
  }

  std::unique_ptr<rocksdb::Env> memory_;  // used only by the thread that opens the database
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> keep_options_in_memory(
    const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_shared<OptionsInMemory>(files);
}

}  // namespace plumbline::storage
