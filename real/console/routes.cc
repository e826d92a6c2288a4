#include "real/console/routes.h"

#include <functional>
#include <optional>
#include <string>

#include "nodes/controller/origin.h"
#include "real/browse/routes.h"
#include "real/console/cluster.h"

namespace plumbline::console {
namespace {

using browse::Answer;
using browse::Refusal;

constexpr const char* kPagePath = "/kv-store";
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

}  // namespace

void add_console(http1::Server& server, World& world, const replica::Replica& node,
                 const std::shared_ptr<browse::Store>& store, const Options& options) {
  add_files(server, options.files);
  const browse::Mount mount = mount_for_page(server, node.options().client_address, options);
  if (store) browse::add_routes(mount, world, store);

  const auto admit = [store](Yield& yield, const http1::Request& request) {
    return store ? store->admit(yield, {store->caller_of(request), browse::Needs::kToken})
                 : std::nullopt;
  };
  const browse::Object info = browse::Object()
                                  .text("store", node.options().store)
                                  .flag("keys", store != nullptr)
                                  .flag("namespaces", store && store->has_namespaces())
                                  .flag("readOnly", options.mode == Mode::kReadOnly);
  add_route(mount, "info", [admit, info](Yield& yield, const http1::Request& request) -> Answer {
    return browse::Object(info).flag("admitted", !admit(yield, request));
  });
  const auto cluster = std::make_shared<Cluster>(world, node);
  add_route(mount, "cluster", [admit, cluster](Yield& yield, const http1::Request& request) {
    const std::optional<Refusal> refusal = admit(yield, request);
    return refusal ? Answer(*refusal) : Answer(cluster->describe(yield));
  });
}

}  // namespace plumbline::console
