#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "real/ctl/commands.h"

namespace plumbline::ctl {

// Thrown to end a command; with_remote() reports it.
struct Failure {
  Outcome outcome;
  std::string message;
};

// A controller or an MVCC store, by the requests of real/browse. Each request has the whole time of
// --timeout. Functions throw Failure, so they must not be called on a fiber.
class Remote {
 public:
  using Json = nlohmann::ordered_json;

  Remote(Session& session, const CommonFlags& flags);

  // Is repeated at the other members until one answers. `wait`: the server may hold it so long.
  Json read(const std::string& name, Json arguments, Duration wait = {});
  // Is repeated only if it certainly had no effect.
  Json change(const std::string& name, Json arguments);

  bool is_controller() const { return is_controller_; }
  // Routes that only the controller has.
  http1::Reply change_controller(const std::string& path, const Json& body);
  void download_backup(const std::function<void(BytesView)>& take);

 private:
  enum class Kind { kRead, kChange, kDownload };

  void find_members();
  http1::Request request_for(const std::string& name, Json arguments) const;
  http1::Reply send(http1::Request request, Kind kind, Duration wait = {});
  Instant now() const { return session_.world().clock.now(); }

  Session& session_;
  const CommonFlags& flags_;
  const Duration timeout_;
  bool is_controller_ = true;
  std::vector<Address> members_;           // the first one is in use
  std::unique_ptr<http1::Client> client_;  // of that one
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
