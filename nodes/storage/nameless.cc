#include "nodes/storage/nameless.h"

#include "nodes/fiber/fiber.h"

namespace plumbline::storage {

Result<std::unique_ptr<File>> create_without_name(Disk& disk, std::string_view path) {
  remove_left_name(disk, path);
  auto file = disk.open(Yield::never(), path, OpenMode::kCreate);
  if (!file) return file;
  if (const Status removed = disk.remove(Yield::never(), path); !removed) return removed.error();
  return file;
}

// A failure costs only space, until the next call.
void remove_left_name(Disk& disk, std::string_view path) {
  if (disk.open(Yield::never(), path, OpenMode::kRead))
    static_cast<void>(disk.remove(Yield::never(), path));
}

}  // namespace plumbline::storage
