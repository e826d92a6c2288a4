#include "nodes/base/percent.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

// R-plum-63: a restore is a new version. The last answer to a long poll is a cache of one key, and
// is judged as such.
class VersionsClient final : public ControllerLoop {
 public:
  explicit VersionsClient(ClientContext context) : ControllerLoop(context, "cached-key-value") {
    context.world.tasks.spawn("long-poll", [this](Yield& yield) { poll(yield); });
  }

 private:
  struct Version {
    std::int64_t number;
    std::int64_t revision;
  };

  void operate(Yield& yield, std::uint64_t n) override {
    const std::uint64_t kind = draw("versions.kind", 4);
    if (kind == 0) {
      http_.record(yield, Function::kDelete, key_, {}, key_request("DELETE", space_name(), key_));
    } else if (kind == 1 && last_put_) {
      restore(yield, *last_put_);
    } else {
      const std::int64_t number = unique_value(n);
      const checker::Operation put = http_.record(yield, Function::kPut, key_, {number},
                                                  put_request(space_name(), key_, number));
      if (put.revision) last_put_ = {number, *put.revision};
    }
  }

  void restore(Yield& yield, Version version) {
    http_.record(yield, Function::kPut, key_, {version.number},
                 {.method = "POST",
                  .path = "/v1/restore/" + encode_percent(space_name()) + "/" + key_,
                  .body = "{\"revision\":" + std::to_string(version.revision) + "}"});
  }

  void poll(Yield& yield) {
    for (std::size_t at = context_.slot.id;;) {
      // Without faults a poll waits so long that its timeout cannot hide a missed change.
      const std::int64_t wait_ms = context_.faults_over ? 60'000 : 2'000;
      http1::Request request = key_request("GET", space_name(), key_);
      client::authorize(request, {.token = own_secret(context_)});
      if (polled_) {
        request.query =
            "since=" + polled_->header("plum-revision") + "&waitMs=" + std::to_string(wait_ms);
      }
      const Address& server = context_.servers[at % context_.servers.size()].address;
      const http1::Reply reply =
          http1::ask(yield, context_.world, server, request, deadline() + milliseconds(wait_ms));
      if (reply.status == 200 || reply.status == 404) {
        polled_ = reply;
        observe_poll();
      } else {
        ++at;
      }
      sleep(yield, milliseconds(100));
    }
  }

  void observe_poll() {
    if (!polled_) return;
    const Revision revision(static_cast<std::uint64_t>(etag_of(*polled_).value_or(0)));
    observe(Function::kGet, key_, number_in(*polled_), revision, cache_name());
  }

  void end(Yield& yield) override {
    wait_for_caches(yield);
    observe_poll();
  }

  const std::string key_ = key_name(1);
  std::optional<Version> last_put_;
  std::optional<http1::Reply> polled_;
};

}  // namespace

std::unique_ptr<Node> make_versions_client(ClientContext context) {
  return std::make_unique<VersionsClient>(context);
}

}  // namespace plumbline::scenarios
