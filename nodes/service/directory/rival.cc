#include "nodes/service/directory/rival.h"

#include <algorithm>

#include "nodes/base/hex.h"

namespace plumbline::directory {
namespace {

constexpr const char* kConfirmedFile = "confirmed";

}  // namespace

Status confirm_cluster(Yield& yield, Disk& store) {
  const auto file = store.open(yield, kConfirmedFile, OpenMode::kCreate);
  if (!file && file.error().code != Errc::kExists) return file.error();
  return store.sync_directory(yield, "");
}

// The file may belong to another user, so it is not opened.
bool is_confirmed(Yield& yield, Disk& store) {
  const auto names = store.list(yield, "");
  return names && std::ranges::count(*names, kConfirmedFile) != 0;
}

std::string describe_rival(std::uint64_t rival, NodeId node, const TakeAdvice& advised) {
  return advise(
      advised,
      "refuses clients, because a start has created its cluster at an address where the cluster " +
          hex16(rival) + " expects a member; see `plumbctl status` with the servers of both",
      {AdviceAction::kConfirm, node});
}

}  // namespace plumbline::directory
