#include "real/asio/directory_view.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "real/asio/disk.h"
#include "real/asio/life.h"
#include "real/asio/posix_error.h"

namespace plumbline::real {

struct DirectoryView::Parts {
  Status open(const std::string& folder, std::unique_ptr<AsioDisk>& disk) const {
    if (::access(folder.c_str(), F_OK) != 0) return disk_error("open " + folder, errno);
    auto opened = AsioDisk::open_root(folder, life);
    if (!opened) return opened.error();
    disk = std::move(*opened);
    return {};
  }

  boost::asio::io_context loop;
  fiber::StackPool stacks;
  std::shared_ptr<Life> life = std::make_shared<Life>(loop, stacks);
  std::unique_ptr<AsioDisk> root;
  std::unique_ptr<AsioDisk> store;
  std::string path;
  directory::ReadLogOwner read_log_owner = nullptr;
};

Result<DirectoryView> DirectoryView::open(const std::string& path,
                                          directory::ReadLogOwner read_log_owner) {
  DirectoryView view;
  view.parts_ = std::make_shared<Parts>();
  Parts& parts = *view.parts_;
  parts.path = path;
  parts.read_log_owner = read_log_owner;
  if (const Status root = parts.open(path, parts.root); !root) return root.error();
  const Status store = parts.open(path + "/store", parts.store);
  if (!store && store.error().code != Errc::kNotFound) return store.error();
  return view;
}

directory::Place DirectoryView::place() const {
  return {*parts_->root, parts_->store.get(), parts_->path, parts_->read_log_owner};
}

}  // namespace plumbline::real
