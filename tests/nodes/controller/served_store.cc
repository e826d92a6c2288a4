#include "tests/nodes/controller/served_store.h"
#include "nodes/world/memory_budget.h"

#include <utility>

namespace plumbline::controller::test {

Lines ServedStore::Reader::events() const {
  http1::EventReader reader(body.size());
  reader.receive(body);
  Lines lines;
  std::optional<std::string> last_id;
  while (const auto event = reader.next()) {
    if (std::exchange(last_id, event->id) == event->id && event->name == "synced") continue;
    std::string line = event->name;
    if (line == "kv") {
      const json data = json::parse(event->data);
      line = data.value("key", "") + (data.contains("value")
                                          ? "=" + data.value("value", "").substr(0, 8)
                                          : " " + data.value("type", ""));
    }
    lines.push_back(event->id ? line + " #" + *event->id : line);
  }
  return lines;
}

void ServedStore::start(const Options& options,
                        const std::function<void(replica::ReplicaOptions&)>& tune) {
  options_ = options;
  token_ = options.admin_token;
  const auto make = [this](World& world, std::vector<replica::ReplicaOptions> groups) {
    memory_[world.self] = memory_of(world);
    return std::make_unique<Node>(world, std::move(groups.front()), options_);
  };
  cluster_.emplace(replica::test::Cluster::Settings{.tune = tune, .make = make});
  restart_all();
}

void ServedStore::restart_all() {
  for (const NodeId node : cluster_->nodes) {
    if (simulation().is_up(node)) simulation().kill(node);
  }
  cluster_->elect();
  pass(milliseconds(300));
  server_ = cluster_->followers().front();
}

http1::Request ServedStore::request_of(const std::string& line, const Bytes& body,
                                       http1::Headers headers) const {
  if (!token_.empty()) headers.emplace_back("Authorization", "Bearer " + token_);
  const std::size_t space = line.find(' ');
  return {.method = line.substr(0, space),
          .path = line.substr(space + 1),
          .headers = std::move(headers),
          .body = body};
}

http1::Reply ServedStore::ask(const std::string& line, const Bytes& body,
                              const http1::Headers& headers) {
  http1::Reply reply;
  cluster_->run_client([&](Yield& yield, World& world) {
    http1::Client client(world, cluster_->server(server_).address, {.body_bytes = 16 << 20});
    reply = client.call(yield, request_of(line, body, headers), world.clock.now() + seconds(50));
  });
  return reply;
}

std::shared_ptr<ServedStore::Reader> ServedStore::open(const std::string& target,
                                                       const http1::Headers& headers,
                                                       bool is_paused) {
  const auto reader = std::make_shared<Reader>(Reader{.is_paused = is_paused});
  cluster_->start_client(
      [reader, address = cluster_->server(server_).address,
       request = request_of("GET " + target, "", headers)](Yield& yield, World& world) {
        http1::Client client(world, address);
        reader->status = client.begin(yield, request, world.clock.now() + seconds(500)).status;
        while (!reader->has_ended) {
          while (reader->is_paused)
            world.tasks.sleep_until(yield, world.clock.now() + milliseconds(50));
          const Bytes bytes = client.read(yield, world.clock.now() + seconds(500));
          reader->body += bytes;
          reader->has_ended = bytes.empty();
        }
      });
  pass(milliseconds(200));
  return reader;
}

json ServedStore::get(const std::string& target) {
  const http1::Reply reply = ask("GET " + target);
  EXPECT_EQ(reply.status, 200) << target << ": " << reply.body << reply.problem;
  return json::parse(reply.body);
}

void ServedStore::put(const std::string& path, const std::string& value, json members) {
  members["value"] = value;
  const http1::Reply reply = ask("PUT /v1/kv/" + path, members.dump());
  EXPECT_EQ(reply.status, 200) << path << ": " << reply.body << reply.problem;
}

void ServedStore::put_many(const std::string& space, int keys, const json& members) {
  json batch;
  for (int i = 0; i < keys; ++i)
    batch["items"].emplace_back(members)["key"] = std::to_string(1000 + i);
  EXPECT_EQ(status("POST /v1/kv/" + space + "/batch", batch.dump()), 200);
}

std::string ServedStore::value(const std::string& path) {
  const http1::Reply reply = ask("GET /v1/kv/" + path);
  return reply.status == 200 ? json::parse(reply.body).value("value", "")
                             : std::to_string(reply.status);
}

}  // namespace plumbline::controller::test
