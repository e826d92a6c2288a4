#include "nodes/etcd/maintenance/backup.h"

#include <cstdint>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/snapshot/file_hash.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::etcd {
namespace {

constexpr std::size_t kBackupPieceBytes = 256 << 10;

bool send_blob(Yield& yield, http2::Call& call, backup::Place& place, Bytes blob,
               std::uint64_t remaining) {
  etcdserverpb::SnapshotResponse response;
  response.set_remaining_bytes(remaining);
  response.set_blob(std::move(blob));
  return place.send([&] { return call.write(yield, response.SerializeAsString()); });
}

}  // namespace

Status send_backup(Yield& yield, World& world, machine::Snapshot& file, http2::Call& call,
                   backup::Place& place) {
  const std::uint64_t padding = (0 - file.bytes()) % FileHash::kBlockBytes;
  const std::uint64_t bytes = file.bytes() + padding;
  FileHash hash;
  for (std::uint64_t sent = 0; sent < bytes;) {
    marks::may_stall(yield, "etcd.backup_piece");
    const std::size_t most = marks::unusual("etcd.short_backup_piece") ? 1000 : kBackupPieceBytes;
    Result<Bytes> piece = Errc::kCrashed;
    world.workers.run_for_client(yield, ClientWork::kScan, {}, [&] {
      piece = file.read(Yield::never(), sent, most);
      if (!piece) return;
      if (sent + piece->size() == file.bytes()) piece->append(padding, '\0');
      hash.add(*piece);
    });
    if (!piece) return piece.error();
    sent += piece->size();
    if (!send_blob(yield, call, place, std::move(*piece), bytes - sent)) return {};
  }
  send_blob(yield, call, place, hash.value(), 0);
  return {};
}

}  // namespace plumbline::etcd
