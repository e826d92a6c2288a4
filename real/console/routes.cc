#include "real/console/routes.h"

#include <functional>
#include <optional>
#include <string>

#include "nodes/controller/origin.h"
#include "real/browse/routes.h"
#include "real/console/cluster.h"
#include "real/console/logbook.h"

namespace plumbline::console {
namespace {

using browse::Answer;
using browse::Refusal;

constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
    " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
    " require-trusted-types-for 'script'";

http1::Response response_with(const PageFile& file) {
  const bool is_page = *file.name == '\0';
  http1::Response response{
      .content_type = file.content_type,
      .body = Bytes(file.bytes),
      .headers = {{"content-security-policy", kPolicy},
                  {"x-content-type-options", "nosniff"},
                  {"cache-control", is_page ? "no-cache" : "max-age=31536000, immutable"}}};
  if (!is_page) response.headers.emplace_back("content-encoding", "gzip");
  return response;
}

void add_files(http1::Server& server, std::span<const PageFile> files) {
  for (const PageFile& file : files) {
    const auto send = [&file](Yield&, const http1::Request&) { return response_with(file); };
    server.add("GET", std::string(kPagePath) + "/" + file.name, send);
    if (*file.name == '\0') server.add("GET", kPagePath, send);
  }
  server.add("GET", "/", [](Yield&, const http1::Request&) {
    return http1::Response{.status = 302, .headers = {{"location", kPagePath}}};
  });
}

browse::Mount mount_for_page(http1::Server& server, const Address& address,
                             const Options& options) {
  browse::Mount mount{server, std::string(kPagePath) + "/api/"};
  mount.check_sender =
      std::bind_front(&controller::Origins::check,
                      controller::Origins(address, options.origins, access::Pages::kOwn));
  if (options.mode == Mode::kReadOnly) {
    mount.refusal_of_changes =
        Refusal{403, "the console is read-only; start plumbd with --console on to change keys"};
  }
  return mount;
}

void add_key_routes(const browse::Mount& mount, World& world, const Site& site) {
  if (site.store) browse::add_routes(mount, world, site.store);
  if (site.plain_store) browse::add_routes(mount, world, site.plain_store);
}

std::optional<Refusal> admit(const Site& site, Yield& yield, const http1::Request& request) {
  if (site.store)
    return site.store->admit(yield, {{site.store->caller_of(request), browse::Needs::kToken}});
  return site.plain_store ? site.plain_store->admit(request) : std::nullopt;
}

browse::Object info_of(const Site& site, const Options& options) {
  const auto& plain = site.plain_store;
  return browse::Object()
      .text("store", site.kind)
      .flag("keys", site.store || plain)
      .flag("namespaces", site.store && site.store->has_namespaces())
      .flag("history", site.store != nullptr)
      .flag("ttl", !plain || plain->traits().has_ttl)
      .flag("revisions", !plain || plain->traits().has_revisions)
      .flag("readOnly", options.mode == Mode::kReadOnly);
}

std::shared_ptr<Logbook> logbook_of(const Options& options) {
  return options.logbook ? options.logbook : std::make_shared<Logbook>();
}

void add_page(http1::Server& server, World& world, const Site& site, const Options& options) {
  add_files(server, options.files);
  const browse::Mount mount = mount_for_page(server, site.address, options);
  add_key_routes(mount, world, site);
  const browse::Object info = info_of(site, options);
  add_route(mount, "info", [site, info](Yield& yield, const http1::Request& request) -> Answer {
    const std::optional<Refusal> refusal = admit(site, yield, request);
    browse::Object answer = info;
    if (refusal) answer.number("status", refusal->status).text("why", refusal->why);
    return answer.flag("admitted", !refusal);
  });
  const auto add_view = [&](const char* name, const std::function<browse::Object(Yield&)>& view) {
    add_route(mount, name, [site, view](Yield& yield, const http1::Request& request) {
      const std::optional<Refusal> refusal = admit(site, yield, request);
      return refusal ? Answer(*refusal) : Answer(view(yield));
    });
  };
  add_view("cluster", site.describe_cluster);
  add_view("overview", std::bind_front(&Logbook::describe_all, logbook_of(options)));
}

}  // namespace

Site site_of(World& world, const replica::Replica& node) {
  return {.kind = node.options().store,
          .address = node.options().client_address,
          .describe_cluster =
              std::bind_front(&Cluster::describe, std::make_shared<Cluster>(world, node))};
}

void serve_site(http1::Server& server, World& world, const Site& site, const Options& options) {
  const browse::Mount mount = browse::mount_for_plumbctl(server);
  add_key_routes(mount, world, site);
  // It shows no more than /metrics, and needs the same rights.
  add_route(
      mount, "nodes", [site, logbook = logbook_of(options)](Yield&, const http1::Request& request) {
        const auto refusal = site.plain_store ? site.plain_store->admit(request) : std::nullopt;
        return refusal ? Answer(*refusal) : Answer(logbook->describe_nodes());
      });
  if (options.mode != Mode::kOff) add_page(server, world, site, options);
}

}  // namespace plumbline::console
