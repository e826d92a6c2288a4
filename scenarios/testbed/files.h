#pragma once

#include <string>

#include "nodes/world/world.h"

// Small files that are read and replaced as a whole, for services that have no storage yet.
namespace plumbline::testbed {

// The new content is durable when this succeeds. After a crash, the file has the old content or the
// new one. It uses the name `path` + ".new", so only one task at a time may save a file.
Status save_file(Yield& yield, Disk& disk, const std::string& path, BytesView content);

// The durable content of a file of save_file(); empty if the file does not exist.
Result<Bytes> load_file(Yield& yield, Disk& disk, const std::string& path);

}  // namespace plumbline::testbed
