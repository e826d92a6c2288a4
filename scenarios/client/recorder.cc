#include "scenarios/client/recorder.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kFirstWatch = 1'000'000;  // above the numbers of all clients

}  // namespace

std::size_t Recorder::invoked(std::int64_t process, checker::Function function, std::string key,
                              std::vector<checker::Value> arguments) {
  checker::Operation operation;
  operation.process = process;
  operation.function = function;
  operation.key = std::move(key);
  operation.arguments = std::move(arguments);
  operation.invoked_at = now_().ns;
  const std::size_t index = history_.operations.size();
  history_.operations.push_back(std::move(operation));
  open_.push_back({process, index});
  return index;
}

std::size_t Recorder::invoked(std::int64_t process, const std::string& name, std::string key,
                              std::vector<checker::Value> arguments) {
  const std::size_t index =
      invoked(process, checker::Function::kOwn, std::move(key), std::move(arguments));
  history_.operations[index].set_own_name(name);
  return index;
}

void Recorder::answered(std::size_t index, checker::Operation answer) {
  checker::Operation& operation = history_.operations.at(index);
  operation.outcome = answer.outcome;
  operation.results = std::move(answer.results);
  operation.revision = answer.revision;
  operation.set_server(answer.server());
  operation.set_note(answer.note());
  close(index);
}

void Recorder::answered(std::size_t index, checker::Outcome outcome,
                        std::vector<checker::Value> results) {
  checker::Operation answer;
  answer.outcome = outcome;
  if (outcome == checker::Outcome::kOk) answer.results = std::move(results);
  answered(index, std::move(answer));
}

std::size_t Recorder::watch_called(std::int64_t client, checker::Value request) {
  const auto process = kFirstWatch + static_cast<std::int64_t>(history_.operations.size());
  const std::size_t index = invoked(process, checker::Function::kWatch, "", {std::move(request)});
  find(index)->process = client;
  return index;
}

void Recorder::watch_received(std::size_t index, checker::Value notice) {
  find(index)->notices.push_back(std::move(notice));
}

void Recorder::watch_ended(std::size_t index) {
  checker::Operation answer;
  answer.outcome = checker::Outcome::kOk;
  answer.results = find(index)->notices;
  answer.set_server(history_.operations.at(index).server());
  answered(index, std::move(answer));
}

std::vector<Recorder::Open>::iterator Recorder::find(std::size_t index) {
  const auto found = std::find_if(open_.begin(), open_.end(),
                                  [&](const Open& open) { return open.index == index; });
  PLUMB_ASSERT(found != open_.end(), "an operation is answered once");
  return found;
}

void Recorder::close(std::size_t index) {
  history_.operations.at(index).returned_at = now_().ns;
  open_.erase(find(index));
}

void Recorder::process_ended(std::int64_t process) {
  const std::vector<Open> all = open_;
  for (const Open& open : all) {
    if (open.process != process) continue;
    interrupt(open, "the client ended");
    close(open.index);
  }
}

void Recorder::run_ended() {
  for (const Open& open : open_) interrupt(open, "the run ended");
  open_.clear();
}

void Recorder::interrupt(const Open& open, const char* why) {
  checker::Operation& operation = history_.operations.at(open.index);
  operation.set_note(why);
  operation.outcome = checker::Outcome::kUnknown;
  if (operation.function != checker::Function::kWatch) return;
  operation.outcome = checker::Outcome::kOk;
  operation.results = open.notices;
  operation.returned_at = now_().ns;
}

std::vector<std::size_t> Recorder::open() const {
  std::vector<std::size_t> indices;
  for (const Open& open : open_) indices.push_back(open.index);
  return indices;
}

}  // namespace plumbline::scenarios
