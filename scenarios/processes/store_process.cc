#include "scenarios/processes/store_process.h"

#include <signal.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::harness {
namespace {

constexpr std::uint16_t kPeersPortOfHost = 7001;
constexpr std::uint16_t kClientsPortOfHost = 8001;

std::string text_from(const std::string& path, std::uint64_t offset) {
  std::ifstream file(path, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(offset));
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::string last_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  const std::size_t newline = text.rfind('\n');
  return for_terminal(newline == text.npos ? text : text.substr(newline + 1));
}

}  // namespace

Address StoreProcess::peers_address() const {
  return options_.host.empty() ? peers_port_.address() : Address{options_.host, kPeersPortOfHost};
}

Address StoreProcess::clients_address() const {
  return options_.host.empty() ? clients_port_.address()
                               : Address{options_.host, kClientsPortOfHost};
}

std::vector<std::string> StoreProcess::environment() const {
  std::vector<std::string> all = options_.environment;
  all.insert(all.end(), variables_.begin(), variables_.end());
  return all;
}

void StoreProcess::allow_halt(bool is_allowed) {
  notice_end();
  may_halt_ = is_allowed;
}

Status StoreProcess::start() {
  if (is_up()) return {};
  child_.reset();
  std::error_code missing;
  const auto size = std::filesystem::file_size(options_.log, missing);
  log_begins_at_ = missing ? 0 : size;
  auto child = ChildProcess::start({.program = options_.program,
                                    .arguments = arguments_,
                                    .output = options_.log,
                                    .environment = environment(),
                                    .namespaces = options_.namespaces,
                                    .is_on_host = !options_.host.empty()});
  if (!child) return child.error();
  child_ = std::move(*child);
  ending_ = Ending::kNotExpected;
  has_halted_ = has_ended_in_order_ = false;
  return {};
}

void StoreProcess::kill() {
  notice_end();
  if (!child_ || ending_ == Ending::kKilled) return;
  ending_ = Ending::kKilled;
  child_->signal(SIGKILL);
}

void StoreProcess::terminate() {
  if (!is_up()) return;
  // A process that is still starting may have no handler for the signal yet.
  if (!options_.may_die_of_sigterm && !is_ready()) return kill();
  ending_ = Ending::kAsked;
  child_->signal(SIGTERM);
}

void StoreProcess::signal(int number) {
  if (is_up()) child_->signal(number);
}

// One that is being killed takes a moment to be gone, but is no longer up.
bool StoreProcess::is_up() {
  notice_end();
  return child_ && ending_ == Ending::kNotExpected;
}

bool StoreProcess::is_ready() {
  return is_up() && text_from(options_.log, log_begins_at_).find("ready: ") != std::string::npos;
}

const std::optional<std::string>& StoreProcess::died_by_itself() {
  notice_end();
  return died_;
}

std::optional<StoreProcess::Exit> StoreProcess::take_exit() {
  notice_end();
  if (exit_) exit_->output = text_from(options_.log, log_begins_at_);
  return std::exchange(exit_, std::nullopt);
}

void StoreProcess::notice_end() {
  if (!child_ || ending_ == Ending::kKilled) return;
  const std::optional<ProcessEnd> end = child_->ended();
  if (!end) return;
  const bool asked = std::exchange(ending_, Ending::kKilled) == Ending::kAsked;
  const bool is_foreign = options_.may_die_of_sigterm;
  const bool is_excused = may_halt_ && (!end->by_signal || is_foreign);
  has_halted_ = is_excused && !asked;
  has_ended_in_order_ = asked;
  exit_ = {*end, asked, ""};
  if (is_excused) return;
  if (!asked) return note_death("by itself", *end);
  // On SIGTERM, etcd dies of the signal, a JVM exits with 143, and NATS with 1.
  if (is_foreign && (!end->by_signal || end->code == SIGTERM)) return;
  if (end->by_signal || end->code != 0) note_death("when asked to", *end);
}

void StoreProcess::note_death(const std::string& how, const ProcessEnd& end) {
  if (died_) return;
  died_by_signal_ = end.by_signal;
  died_ = scenarios::name_of(options_.node) + " ended " + how + " with " + end.text();
  const std::string words = last_line(text_from(options_.log, log_begins_at_));
  if (!words.empty()) *died_ += ": " + words;
}

}  // namespace plumbline::harness
