#include "nodes/service/backup/downloads.h"

#include "network/http1/effect.h"
#include "nodes/base/marks.h"

namespace plumbline::backup {
namespace {

// Each keeps the values that are replaced while it runs.
constexpr long kDownloadsMax = 4;

http1::Response refuse(const std::string& why) {
  http1::Response response{.status = 503, .body = why + "\n"};
  http1::mark_as_not_executed(response);
  return response;
}

}  // namespace

http1::Response Downloads::answer(const Begin& begin) {
  if (places_.use_count() > kDownloadsMax)
    return refuse(std::to_string(kDownloadsMax) + " backups are running; repeat the request later");
  const std::shared_ptr<bool> place = places_;
  Result<AddPage> begun = begin();
  if (!begun) return refuse(begun.error().detail);
  return {.content_type = "application/octet-stream",
          .chunks = [this, place, pages = std::move(*begun)](Yield& yield, http1::WriteBody write) {
            return send(yield, pages, std::move(write));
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
