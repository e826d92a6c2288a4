#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "network/http1/client.h"
#include "scenarios/stores/etcd/clients/store_loop.h"

namespace plumbline::scenarios {

// A client that also judges answers for which histories have no operation.
class JudgingLoop : public StoreLoop {
 public:
  explicit JudgingLoop(ClientContext context) : StoreLoop(context) {}

 protected:
  // As below(), for revisions and counts, which are signed.
  std::int64_t roll(std::uint64_t bound) { return static_cast<std::int64_t>(below(bound)); }

  // Recorded calls begin at this server, and the calls below ask no other.
  const Server& server() { return store_.client().server(); }
  void move_to_any_server();

  CallResult call_here(Yield& yield, const std::string& method, const std::string& request);
  // `method` is a name such as "KV/Range". Returns nothing after an error.
  template <class Response>
  std::optional<Response> ask_here(Yield& yield, const std::string& method, const auto& request) {
    const CallResult result =
        call_here(yield, "/etcdserverpb." + method, request.SerializeAsString());
    Response response;
    if (result.fate != CallResult::Fate::kOk || !response.ParseFromString(result.message))
      return std::nullopt;
    return response;
  }
  http1::Reply fetch_here(Yield& yield, http1::Request request);
  // With the client's token, and time for one attempt after `extra`.
  http2::CallOptions call_options(Duration extra = {});

  // The error of the last recorded operation. Empty after a success.
  std::string recorded_error() const;
  // Accounts may refuse any call. Their own checks judge that.
  static bool is_about_rights(const std::string& error);

  // Unless the condition holds, the run violates the property. `deed` follows the server's name.
  void expect(bool holds, const char* property, const std::string& deed);
  // For a check of several calls, which a change between two of them can upset. It must fail four
  // times in a row.
  void expect_repeatedly(Yield& yield, const char* property, const std::string& deed,
                         const std::function<bool()>& holds);

 private:
  // The states that end() reads have all keys.
  void read_back(Yield& /*yield*/, const std::string& /*key*/) override {}
};

}  // namespace plumbline::scenarios
