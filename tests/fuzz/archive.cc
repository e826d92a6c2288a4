// Any bytes as a backup, and as the records of a block whose checksum matches.

#include "nodes/service/backup/archive.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"

namespace plumbline {
namespace {

// A file that is accepted is written again byte for byte.
bool is_written_again(BytesView file) {
  Bytes copy;
  backup::Writer writer("map", [&copy](BytesView block) { return !copy.append(block).empty(); });
  backup::Parser parser("map", [&writer](BytesView key, BytesView value) {
    writer.add(key, value);
    return Status();
  });
  return !parser.feed(file) || !parser.finish() || (writer.finish() && copy == file);
}

Bytes sealed(BytesView records) {
  Bytes file = "plumbline backup 1 map\n";
  const std::uint32_t checksum = crc32c(records, crc32c(file));
  for (const BytesView block : {records, BytesView()}) {
    append_number(file, static_cast<std::uint32_t>(block.size()));
    append_number(file, checksum);
    file += block;
  }
  return file;
}

}  // namespace
}  // namespace plumbline

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const plumbline::BytesView bytes(reinterpret_cast<const char*>(data), size);
  static_cast<void>(plumbline::backup::Parser("map", {}).feed(bytes));
  PLUMB_ASSERT(plumbline::is_written_again(plumbline::sealed(bytes)));
  return 0;
}
