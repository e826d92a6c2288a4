#pragma once

#include <memory>
#include <thread>

#include "nodes/controller/cache_client/cached_namespace.h"
#include "real/sdk/published_view.h"
#include "real/sdk/runtime.h"
#include "real/sdk/settings.h"
#include "real/sdk/subscribers.h"

namespace plumbline::sdk {

// A CachedNamespace on the event loop of one process, for use by its other threads. It lives until
// it is closed and its last call has ended.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  // In a child after fork(), it continues with the copy and the callbacks of `parent`.
  // REQUIRES: the caller holds process_mutex().
  static Connection* open(const Settings& settings, const Connection* parent);
  // Waits for a running callback, but not for calls: a signal handler may have interrupted one.
  void close();

  const Settings& settings() const { return settings_; }
  bool is_inherited() const { return runtime_.is_inherited(); }
  PublishedView::Reader view() const { return PublishedView::Reader(published_); }

  // Returns call(namespace, yield, deadline), which runs on the event loop.
  template <class Call>
  client::NamespaceOutcome run(const Call& call) {
    const std::shared_ptr<Connection> alive = shared_from_this();
    client::NamespaceOutcome outcome;
    runtime_.run([&](Yield& yield) {
      outcome = call(*space_, yield, runtime_.world().clock.now() + settings_.timeout);
    });
    return outcome;
  }

  std::uint64_t subscribe(Subscribers::Callback callback);
  void unsubscribe(std::uint64_t id);

 private:
  Connection(Settings settings, const cache::View& start);
  void open_namespace(bool subscribed);
  void start_callback_thread();
  void call_subscribers();

  const Settings settings_;
  Runtime& runtime_;
  std::shared_ptr<real::Ciphers> ciphers_;  // null without TLS
  PublishedView published_;
  std::unique_ptr<client::CachedNamespace> space_;  // only for the event loop
  Subscribers subscribers_;
  std::thread callback_thread_;
  std::shared_ptr<Connection> until_closed_;
};

}  // namespace plumbline::sdk
