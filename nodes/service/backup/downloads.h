#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "network/http1/message.h"
#include "nodes/service/backup/archive.h"
#include "nodes/service/backup/places.h"
#include "nodes/world/notice.h"
#include "nodes/world/world.h"

namespace plumbline::backup {

inline constexpr const char* kPath = "/v1/backup";

// The backups that one node sends.
class Downloads {
 public:
  // Adds the next records, about a page of them. Returns whether more follow.
  using AddPage = std::function<Result<bool>(Yield&, const TakeRecord& add)>;
  // Fixes what the backup will have. The detail of an error is a line for the operator.
  using Begin = std::function<Result<AddPage>()>;

  // `notice` may be absent. REQUIRES: this lives as long as the node.
  Downloads(World& world, std::string store, TakeNotice notice)
      : world_(world), store_(std::move(store)), notice_(std::move(notice)) {}

  // Answers with 503 if `begin` fails, or too many backups run.
  http1::Response answer(Yield& yield, const http1::Request& request, const Begin& begin);

 private:
  bool send(Yield& yield, const AddPage& add_page, http1::WriteBody write) const;

  World& world_;
  const std::string store_;
  const TakeNotice notice_;
  Places places_{world_};
};

}  // namespace plumbline::backup
