#include <utility>

#include "network/http1/server.h"
#include "nodes/ring/backup.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/http/monitoring.h"
#include "nodes/ring/http/routes.h"
#include "nodes/ring/membership.h"

namespace plumbline::ring {
namespace {

// A page of a repair may end with a value that several owners' copies were merged into.
constexpr std::size_t kPeerBodyBytesMax = 4u << 20;
constexpr Duration kDrainLimit = seconds(1);
constexpr Duration kDrainPoll = milliseconds(2);

http1::Limits http_limits(const HttpOptions& options) {
  http1::Limits limits;
  if (options.serves_peers) limits.body_bytes = kPeerBodyBytesMax;
  if (options.serves_peers) limits.peer_paths = "/peer/";
  return limits;
}

class HttpController final : public Controller {
 public:
  HttpController(World& world, HttpOptions options)
      : world_(world),
        options_(std::move(options)),
        front_(world, "ring",
               {.http = http_limits(options_),
                .origins = {{access::Pages::kNone, options_.listen.host, options_.origins}},
                .refuse = refuse}) {}

  Status start(Node& node) override {
    auto listener = world_.streams.listen(options_.listen);
    if (!listener) return listener.error();
    node_ = &node;
    add_routes();
    add_backup_route();
    add_monitoring(front_, world_, node);
    if (options_.report_process) front_.add_metrics(options_.report_process);
    if (options_.extend) options_.extend(front_, node);
    options_.listening(**listener);
    front_.serve_at(std::move(*listener),
                    std::make_shared<Clients>(Clients::Limits{.connections = options_.clients_max},
                                              node.options().notice));
    return {};
  }

  Counts metrics() const override { return counts_; }

  void drain_callers(Yield& yield) override {
    front_.shut_down();
    const Instant end = world_.clock.now() + kDrainLimit;
    while (!front_.is_drained() && world_.clock.now() < end)
      world_.tasks.sleep_until(yield, world_.clock.now() + kDrainPoll);
  }

 private:
  using Route = http1::Response (*)(Yield&, Node&, const http1::Request&);

  void add_routes() {
    add_counted("GET", "/kv/**", routes::get_pair, &Counts::hits);
    add_counted("POST", "/kv", routes::put_pair, &Counts::writes);
    add_counted("DELETE", "/kv/**", routes::remove_pair, &Counts::writes);
    add("GET", "/copies/**", routes::get_copy);
    add("GET", "/copies", routes::list_copies);
    add("GET", "/status", routes::get_status);
    http_.add("GET", "/metrics", [this](Yield& yield, const http1::Request& request) {
      http1::Response answer = run(yield, routes::get_metrics, request);
      if (answer.status == 200) answer.body += front_.answer_metrics().body;
      return answer;
    });
    add("GET", "/ring", routes::get_record);
    add("POST", "/refill", routes::refill);
    add("DELETE", "/members/*", routes::remove_member);
    if (options_.serves_peers) add("POST", "/peer/*", routes::take_messages);
    // A discovery calls these two without a key. So a push only makes the node ask it. It pushes
    // only to healthy nodes, so /health must not depend on a quorum.
    http_.add("GET", "/health", [](Yield&, const http1::Request&) { return http1::Response(); });
    http_.add("POST", "/updateMe", [this](Yield&, const http1::Request&) {
      node_->membership().refresh();
      return http1::Response();
    });
    http_.refuse_others_with(501);
  }

  void add_backup_route() {
    const auto all = std::make_shared<backup::Downloads>(world_, "ring", node_->options().notice);
    http_.add("GET", backup::kPath, [this, all](Yield& yield, const http1::Request& request) {
      if (auto refusal = check_access(request, options_.api_key)) return *refusal;
      return all->answer(yield, request, [&] { return begin_backup(yield, world_, *node_); });
    });
  }

  http1::Response run(Yield& yield, Route route, const http1::Request& request) {
    if (auto refusal = check_access(request, options_.api_key)) return *refusal;
    return route(yield, *node_, request);
  }

  void add(const char* method, const char* path, Route route) {
    http_.add(method, path, [this, route](Yield& yield, const http1::Request& request) {
      return run(yield, route, request);
    });
  }

  void add_counted(const char* method, const char* path, Route route,
                   std::uint64_t Counts::* done) {
    http_.add(method, path, [this, route, done](Yield& yield, const http1::Request& request) {
      ++counts_.requests;
      const Instant begin = world_.clock.now();
      http1::Response answer = run(yield, route, request);
      ++(answer.status == 200   ? counts_.*done
         : answer.status == 404 ? counts_.misses
                                : counts_.errors);
      counts_.bytes += request.body.size() + answer.body.size();
      counts_.time = counts_.time + (world_.clock.now() - begin);
      return answer;
    });
  }

  World& world_;
  const HttpOptions options_;
  service::Front front_;
  http1::Server& http_ = front_.http();
  Node* node_ = nullptr;
  Counts counts_;
};

}  // namespace

std::unique_ptr<Controller> make_http_controller(World& world, HttpOptions options) {
  return std::make_unique<HttpController>(world, std::move(options));
}

}  // namespace plumbline::ring
