#include "nodes/service/backup/downloads.h"

#include "network/http1/effect.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/fiber.h"

namespace plumbline::backup {
namespace {

http1::Response refuse(const std::string& why) {
  http1::Response response{.status = 503, .body = why + "\n"};
  http1::mark_as_not_executed(response);
  return response;
}

}  // namespace

http1::Response Downloads::answer(Yield& yield, const http1::Request& request, const Begin& begin) {
  const std::shared_ptr<Place> place = places_.take(yield, request);
  if (!place) return refuse(because(why::kBackupLimit, Places::kRefusal));
  Result<AddPage> begun = begin();
  if (!begun) return refuse(begun.error().detail);
  return {.content_type = "application/octet-stream",
          .chunks = [this, place, pages = std::move(*begun)](Yield& yield, http1::WriteBody write) {
            return send(yield, pages, place->watch(std::move(write)));
          }};
}

bool Downloads::send(Yield& yield, const AddPage& add_page, http1::WriteBody write) const {
  Writer writer(store_, std::move(write));
  const TakeRecord add = [&writer](BytesView key, BytesView value) {
    return writer.add(key, value) ? Status() : Error{Errc::kIo, "the client has gone"};
  };
  for (;;) {
    marks::may_stall(yield, "backup.page");
    const Result<bool> has_more = add_page(yield, add);
    if (!has_more) {
      if (notice_) notice_({.text = "cannot complete a backup: " + has_more.error().detail});
      return false;
    }
    if (!*has_more) return writer.finish();
    // A fast client never suspends this fiber, and the node has other work.
    world_.tasks.sleep_until(yield, world_.clock.now());
  }
}

}  // namespace plumbline::backup
