#include "scenarios/stores/ring/judging_client.h"

#include <utility>

#include "network/http1/effect.h"
#include "nodes/ring/http/answers.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {

void OwnValue::note_write(const Value& value, const http1::Reply& reply) {
  if (reply.status == 200) earlier_.insert(std::exchange(last_, value));
  if (http1::leaves_doubt(reply)) unknown_.insert(value);
}

JudgingClient::JudgingClient(ClientContext context, std::span<const Server> servers,
                             std::string api_key)
    : ChoosingLoop(context, Pace::kSchedule), servers_(servers), api_key_(std::move(api_key)) {}

void JudgingClient::operate(Yield& yield, std::uint64_t /*n*/) {
  if (servers_.empty()) return;
  choose_server();
  act(yield);
}

std::string JudgingClient::own_name() const {
  return "c" + std::to_string(context_.slot.id) + "." +
         std::to_string(context_.world.incarnation.value);
}

http1::Reply JudgingClient::expect(Yield& yield, http1::Request request,
                                   const std::set<int>& statuses) {
  constexpr std::size_t kShownBytes = 120;
  if (ring::header_of(request, "x-api-key").empty()) {
    request.headers.emplace_back("x-api-key", api_key_);
  }
  http1::Reply reply =
      http1::ask(yield, context_.world, server().address, request,
                 deadline() + sending_time(context_.scenario, request.body.size()));
  last_answer_ = name_of(server().node) + " answers " + request.method + " " +
                 request.path.substr(0, kShownBytes) + " with " + std::to_string(reply.status) +
                 " " + dump_json_lossy(nlohmann::json(reply.body.substr(0, kShownBytes)));
  // A member of the discovery that lags refuses any request. The check of reasons judges that.
  const bool is_sent_away = reply.status == 503 && reply.body.contains("cannot follow the log");
  require(reply.status == 0 || is_sent_away || statuses.contains(reply.status),
          "the status should be " + std::to_string(*statuses.begin()));
  return reply;
}

void JudgingClient::expect_forbidden(Yield& yield, http1::Request request) {
  const http1::Headers wrong = {{"origin", "https://site.example"},
                                {"x-api-key", api_key_ + "x"},
                                {"x-api-key", api_key_.substr(0, 1)},
                                {"x-api-key", std::string(api_key_.size(), 'x')},
                                {"x-api-key", " "}};
  request.headers = {wrong[api_key_.empty() ? 0 : below(wrong.size())]};
  expect(yield, std::move(request), {403});
}

void JudgingClient::require(bool holds, const std::string& why) {
  if (!holds) context_.recorder.object("http-answers", last_answer_ + ": " + why);
}

void JudgingClient::insist(Yield& yield, const std::string& why,
                           const std::function<bool()>& attempt) {
  if (context_.scenario.mode != Mode::kLiveness) return;
  const TrueTime last = TrueTime{} + milliseconds(context_.scenario.duration_ms) - seconds(3);
  while (!attempt()) {
    if (context_.recorder.now() >= last) return require(false, why);
    sleep(yield, milliseconds(300));
  }
}

nlohmann::json JudgingClient::object_in(const http1::Reply& reply) {
  nlohmann::json parsed = parse_json_text(reply.body);
  return parsed.is_object() ? parsed : nlohmann::json::object();
}

}  // namespace plumbline::scenarios
