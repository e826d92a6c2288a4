#include "real/plumbctl/stores/controller/controller.h"

#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "real/plumbctl/stores/wording.h"

namespace plumbline::ctl::controller {

std::unique_ptr<Keys> refuse_plain_keys(const Store& /*store*/) {
  throw Failure{Outcome::kUsage, kNeedsNamespace};
}

Answer increment(Remote& remote, const Bytes& key, std::int64_t delta) {
  if (!remote.space()) return {Outcome::kUsage, kNeedsNamespace};
  const http1::Reply reply =
      remote.post("/v1/increment/" + encode_percent(*remote.space()) + "/" + encode_percent(key),
                  {{"delta", delta}});
  return {.revision = parse_number<std::uint64_t>(reply.header("plum-revision")).value_or(0),
          .value = parse_json_or_throw<Remote::Json>(reply.body).at("value").get<std::string>()};
}

void backup(Remote& remote, const Remote::TakeBytes& take) {
  remote.download({"GET", "/v1/backup"}, take);
}

}  // namespace plumbline::ctl::controller
