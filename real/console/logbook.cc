#include "real/console/logbook.h"

#include <algorithm>
#include <array>
#include <chrono>

namespace plumbline::console {
namespace {

constexpr Duration kNewsEvery = seconds(1);
// An event is sent for this long, because messages may be lost.
constexpr Duration kEventIsNewFor = seconds(10);
constexpr std::size_t kNewEventsMax = 16;
constexpr std::size_t kEventBytesMax = 500;

// Parts of the names of routes and methods.
constexpr std::array kOfOperators = {"/kv-store", "/livez",   "/readyz", "ealth",
                                     "/metrics",  "/version", "tatus",   "/v1/nodes",
                                     "/backup",   "Snapshot", "Locate",  "unknown"};
constexpr std::array kOfNodes = {"mkv.Peer", "plumbline.Member", "/updateMe"};
// The gateway's requests count as calls of gRPC.
constexpr std::array kWaitingOrCountedTwice = {"Watch",   "KeepAlive", "/changes",  "/stream",
                                               "Observe", "Campaign",  "Lock/Lock", " /v3"};

bool is_request_of_client(std::string_view method) {
  const auto is_part = [method](const char* part) { return method.find(part) != method.npos; };
  return std::ranges::none_of(kOfOperators, is_part) && std::ranges::none_of(kOfNodes, is_part) &&
         std::ranges::none_of(kWaitingOrCountedTwice, is_part);
}

// Notices arrive also while the node has no world.
Instant steady_now() {
  return {std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count()};
}

std::uint64_t ms_of(Duration time) {
  return static_cast<std::uint64_t>(time.ns / milliseconds(1).ns);
}

}  // namespace

void Logbook::note(const Notice& notice) {
  noted_.push_back({noted_.empty() ? 1 : noted_.back().number + 1, steady_now(), notice});
  if (noted_.size() > kNewEventsMax) noted_.pop_front();
}

void Logbook::start(Ports ports) {
  const Ports& own = ports_.emplace(std::move(ports));
  World& world = own.meters.world();
  if (life_ == 0) life_ = world.random.bits(Key("logbook.life")) | 1;
  own.meters.on_news([this, &own](NodeId from, BytesView bytes) {
    wire::News news;
    if (own.members().contains(from) &&
        news.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      past_.take(from, news, steady_now());
  });
  world.tasks.spawn("logbook", [this, &own, &world](Yield& yield) {
    for (Instant next = world.clock.now();; world.tasks.sleep_until(yield, next)) {
      send_news(own);
      next = std::max(next + kNewsEvery, world.clock.now());
    }
  });
}

wire::News Logbook::make_news(const Ports& ports) const {
  const real::Meters::Usage usage = ports.meters.usage();
  wire::News news;
  news.set_life(life_);
  news.set_version(PLUMBLINE_VERSION);
  news.set_uptime_ms(ms_of(usage.uptime));
  news.set_memory_bytes(usage.memory_bytes);
  news.set_disk_bytes(usage.disk_bytes);
  news.set_free_disk_bytes(usage.free_disk_bytes);
  news.set_lacks_inodes(usage.lacks_inodes);
  if (const auto left = usage.certificate_seconds_left) news.set_certificate_seconds_left(*left);
  const service::Traffic::Sum sum = ports.front.traffic().sum(is_request_of_client);
  news.set_errors(sum.errors);
  std::uint64_t longer = sum.times.count;
  for (const std::uint64_t requests : sum.times.buckets) {
    news.add_buckets(requests);
    longer -= requests;
  }
  news.add_buckets(longer);
  for (const auto& [number, at, notice] : noted_) {
    if (at + kEventIsNewFor < steady_now()) continue;
    wire::News::Event& event = *news.add_events();
    event.set_number(number);
    event.set_age_ms(ms_of(steady_now() - at));
    event.set_is_warning(notice.level == Notice::Level::kWarning);
    event.set_text(notice.text.substr(0, kEventBytesMax));
  }
  ports.complete(news);
  return news;
}

void Logbook::send_news(const Ports& ports) {
  const NodeId self = ports.meters.world().self;
  const wire::News news = make_news(ports);
  const Bytes bytes = news.SerializeAsString();
  std::set<NodeId> nodes = ports.members();
  for (const NodeId node : nodes) {
    if (node != self) ports.meters.send_news(node, bytes);
  }
  nodes.insert(self);
  past_.keep_only(nodes);
  past_.take(self, news, steady_now());
}

browse::Object Logbook::describe_nodes() const {
  return browse::Object().json("nodes", past_.describe_nodes(steady_now()));
}

browse::Object Logbook::describe_all(Yield& yield) const {
  const service::Problem problem =
      ports_ ? ports_->front.probes().find_problem(yield, service::Probe::kReady) : std::nullopt;
  browse::Object all = describe_nodes();
  if (problem) all.text("problem", *problem);
  return all.json("traffic", past_.describe_traffic(steady_now()))
      .json("events", past_.describe_events(steady_now()));
}

}  // namespace plumbline::console
