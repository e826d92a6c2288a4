#include "real/plumbctl/archive.h"

#include "nodes/service/backup/downloads.h"
#include "real/plumbctl/stores/table.h"

namespace plumbline::ctl {

void download_archive(Remote& remote, const Remote::TakeBytes& take) {
  backup::Parser parser(std::string(remote.kind().name), {});
  remote.download({"GET", backup::kPath}, [&](BytesView piece) {
    if (const Status fed = parser.feed(piece); !fed)
      throw Failure{Outcome::kRefused, fed.error().detail};
    take(piece);
  });
  if (!parser.finish())
    throw Failure{Outcome::kUnreachable,
                  "the backup has ended early; repeat it. The server's log has the reason"};
}

}  // namespace plumbline::ctl
