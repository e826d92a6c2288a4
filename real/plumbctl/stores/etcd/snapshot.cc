#include "real/plumbctl/stores/etcd/snapshot.h"

#include "nodes/base/json/json.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl::etcd {

void download_snapshot(Remote& remote, const Remote::TakeBytes& take) {
  // The last piece of the file has no remaining bytes, and neither has the hash after it.
  int last_pieces = 0;
  const auto take_line = [&](BytesView line) {
    const auto message = parse_json_or_throw<Remote::Json>(line);
    if (message.contains("error"))
      throw Failure{Outcome::kRefused,
                    printable(message["error"].value("message", "the snapshot has failed"))};
    take(bytes_in(message.at("result"), "blob"));
    last_pieces += message["result"].contains("remaining_bytes") ? 0 : 1;
  };
  Bytes unread;
  remote.download(
      {.method = "POST", .path = "/v3/maintenance/snapshot", .body = "{}"}, [&](BytesView piece) {
        unread += piece;
        for (auto end = unread.find('\n'); end != Bytes::npos; end = unread.find('\n')) {
          if (unread.find('{') < end) take_line(BytesView(unread).substr(0, end));
          unread.erase(0, end + 1);
        }
      });
  if (last_pieces != 2)
    throw Failure{Outcome::kUnreachable, "the backup has ended early; repeat it"};
}

}  // namespace plumbline::ctl::etcd
