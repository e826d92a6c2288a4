#include "real/plumbd/replace_file.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdio>

#include "real/asio/posix_error.h"
#include "real/asio/posix_file.h"

namespace plumbline::process {

Status replace_file(const std::string& directory, const std::string& file_name, BytesView bytes) {
  const std::string name = directory + "/" + file_name;
  const std::string aside = name + ".new";
  const auto file = real::open_plain(aside, O_WRONLY | O_CREAT | O_TRUNC);
  if (!file) return file.error();
  Status written = real::write_at(**file, 0, bytes);
  if (written) written = real::sync_data(**file);
  if (!written) return written;
  if (std::rename(aside.c_str(), name.c_str()) != 0) {
    return real::disk_error("rename " + aside, errno);
  }
  return real::sync_path(directory);
}

}  // namespace plumbline::process
