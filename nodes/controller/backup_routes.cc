#include <cstdint>
#include <memory>
#include <string>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/controller/routes.h"
#include "nodes/service/backup/places.h"

namespace plumbline::controller {
namespace {

constexpr const char* kSqliteType = "application/vnd.sqlite3";

// A client notices a failure by the length of the body.
void send_file(Yield& yield, Store& store, machine::Capture& file, http1::WriteBody write) {
  marks::may_stall(yield, "controller.backup_captured");
  for (std::uint64_t sent = 0; sent < file.bytes();) {
    const Result<Bytes> piece = file.read(yield, sent, store.options().page_bytes);
    if (!piece) store.report_damage(namespaces::with_advice(piece.error()).error());
    if (!piece || !write(*piece)) return;
    sent += piece->size();
  }
}

// The checkpoint before a backup may be the first work that finds the disk full.
Result<std::shared_ptr<machine::Capture>> capture_with_reserve(Yield& yield, Store& store) {
  constexpr Duration kReserveIsFreeAfter = milliseconds(300);
  auto file = store.machine().back_up(yield);
  if (file || file.error().code != Errc::kNoSpace) return file;
  const log::SpaceClaim reserve = store.borrow_reserve();
  store.world().tasks.sleep_until(yield, store.world().clock.now() + kReserveIsFreeAfter);
  return store.machine().back_up(yield);
}

// `place` lives as long as the download.
http1::Response begin_backup(Yield& yield, Store& store, const Access& access,
                             std::shared_ptr<backup::Place> place) {
  if (const auto failure = store.catch_up(yield)) return refuse(*failure);
  if (const auto refusal = store.guard().check(access)) return refuse(*refusal);
  const auto file = capture_with_reserve(yield, store);
  if (!file && file.error().code == Errc::kNoSpace) {
    return refuse(
        {507, because(why::kNoRoomForBackup,
                      "the disk of this member is too full to begin a backup; ask another one")});
  }
  if (!file) return refuse(store.report_damage(file.error()));
  http1::Response response{.content_type = kSqliteType,
                           .headers = {{"content-length", std::to_string((*file)->bytes())}}};
  response.stream = [&store, file = *file, place = std::move(place)](Yield& sending,
                                                                     http1::WriteBody write) {
    send_file(sending, store, *file, place->watch(std::move(write)));
  };
  return response;
}

}  // namespace

void add_backup_route(Router& router, Store& store) {
  // Each change copies the pages that it replaces.
  const auto places = std::make_shared<backup::Places>(
      store.world(),
      backup::SlowReaders::Store{.is_full = [&store] { return store.group().disk_is_full(); },
                                 .drops = [&store] { return store.machine().revision().value; },
                                 .notice = store.group().options().notice});
  router.add({.method = "GET",
              .path = "/v1/backup",
              .summary = "The whole store at one revision, as a SQLite file",
              .needs = Needs::kAdmin,
              .content_type = kSqliteType},
             [&store, places](Yield& yield, const Call& call) {
               if (auto place = places->take(yield, call.request))
                 return begin_backup(yield, store, call.access, std::move(place));
               return refuse({503, because(why::kBackupLimit, backup::Places::kRefusal)});
             });
}

}  // namespace plumbline::controller
