#include "real/sdk/connection.h"

#include <utility>
#include <vector>

#include "real/asio/worker_pool.h"
#include "real/sdk/ciphers.h"

namespace plumbline::sdk {

Connection::Connection(Settings settings, const cache::View& start)
    : settings_(std::move(settings)), runtime_(Runtime::of_this_process()), published_(start) {}

Connection* Connection::open(const Settings& settings, const Connection* parent) {
  const auto delete_on_loop = [](Connection* unused) {
    unused->runtime_.post([unused] { delete unused; });
  };
  const std::shared_ptr<Connection> connection(
      new Connection(settings, parent == nullptr ? cache::View() : *parent->view()),
      delete_on_loop);
  if (parent != nullptr) {
    connection->subscribers_.inherit(parent->subscribers_);
    connection->ciphers_ = parent->ciphers_;  // the child may have lost the right to read the files
  }
  const bool subscribed = !connection->subscribers_.empty();
  connection->runtime_.run([&](Yield&) { connection->open_namespace(subscribed); });
  if (subscribed) connection->start_callback_thread();
  connection->until_closed_ = connection;
  return connection.get();
}

void Connection::open_namespace(bool subscribed) {
  if (settings_.tls && !ciphers_) ciphers_ = load_ciphers(*settings_.tls);
  World& world = ciphers_ ? runtime_.world_with(ciphers_) : runtime_.world();
  space_ = std::make_unique<client::CachedNamespace>(
      world, client::NamespaceOptions{
                 .controller = settings_.controller,
                 .name = settings_.name,
                 .sync = settings_.sync,
                 .start = *view(),
                 .publish = [this](const cache::View& latest) { published_.publish(latest); }});
  if (subscribed) space_->subscribe();
}

void Connection::close() {
  const std::shared_ptr<Connection> alive = std::move(until_closed_);
  subscribers_.stop();
  runtime_.run([this](Yield&) { space_->close(); });
  if (callback_thread_.get_id() == std::this_thread::get_id()) {
    callback_thread_.detach();
  } else if (callback_thread_.joinable()) {
    callback_thread_.join();
  }
}

std::uint64_t Connection::subscribe(Subscribers::Callback callback) {
  const BlockedSignals blocked;
  const std::lock_guard lock(process_mutex());
  if (!callback_thread_.joinable()) {
    runtime_.run([this](Yield&) { space_->subscribe(); });
    start_callback_thread();
  }
  return subscribers_.add(std::move(callback));
}

void Connection::unsubscribe(std::uint64_t id) {
  const std::shared_ptr<Connection> alive = shared_from_this();
  subscribers_.remove(id);
}

void Connection::start_callback_thread() {
  callback_thread_ = real::start_thread([self = shared_from_this()] { self->call_subscribers(); });
}

void Connection::call_subscribers() {
  for (;;) {
    std::vector<cache::Update> updates;
    runtime_.run([&](Yield& yield) { updates = space_->next_updates(yield); });
    if (updates.empty()) return;
    for (cache::Update& update : updates) subscribers_.call(std::move(update));
  }
}

}  // namespace plumbline::sdk
