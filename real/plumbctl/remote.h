#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/store.h"

namespace plumbline::ctl {

// A store that serves the requests of real/browse. Each request has the whole time of
// --timeout. Functions throw Failure, so they must not be called on a fiber.
class Remote {
 public:
  using Json = nlohmann::ordered_json;
  using TakeBytes = std::function<void(BytesView)>;

  Remote(const Store& store, const CommonFlags& flags);

  // Is repeated at the other members until one answers. `wait`: the server may hold it so long.
  Json read(const std::string& name, Json arguments, Duration wait = {});
  // Is repeated only if it certainly had no effect.
  Json change(const std::string& name, Json arguments);
  // The same for a delete, which a full node refuses for a moment while it makes space.
  Json remove(const std::string& name, Json arguments);

  const StoreKind& kind() const { return *kind_; }
  const std::optional<std::string>& space() const { return flags_.space; }
  // These two use routes of the store's own. A post is repeated as a change is.
  http1::Reply post(const std::string& path, const Json& body);
  // Passes the body on as it arrives. If the server names no length, the caller must check that it
  // is complete.
  void download(const http1::Request& request, const TakeBytes& take);

 private:
  enum class Call { kRead, kChange, kDelete, kDownload };

  http1::Request request_for(const std::string& name, Json arguments) const;
  http1::Reply send(http1::Request request, Call call, Duration wait = {});
  Instant now() const { return session_.world().clock.now(); }

  Session& session_;
  const CommonFlags& flags_;
  const Duration timeout_;
  const StoreKind* kind_ = nullptr;
  std::vector<Address> members_;
  std::uint64_t store_ = 0;              // if it is not known at first, the first answer decides
  std::size_t member_ = 0;               // the position of the one in use
  std::optional<http1::Client> client_;  // of that one
};

Report with_remote(const CommonFlags& flags, const std::function<Report(Remote&)>& command);

// A member of an answer, which has it as Base64.
Bytes bytes_in(const Remote::Json& object, const char* name);
// An argument as it was typed, with or without --hex. `what` names it.
Bytes argument(const CommonFlags& flags, const std::string& text, const char* what);
// Of a command of several steps, after `done` keys were changed.
Failure after_changes(Failure failure, std::uint64_t done);
// Writes to standard output at once.
void print_now(BytesView text);

}  // namespace plumbline::ctl
