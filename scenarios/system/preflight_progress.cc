#include "scenarios/system/preflight_progress.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kPreflightIsSlowAfter = seconds(5);
constexpr Duration kPreflightStateEvery = seconds(10);

PreflightProgress::Output preflight_output;
PreflightProgress* shown_preflight = nullptr;

}  // namespace

void PreflightProgress::show_on(Output output) { preflight_output = std::move(output); }

PreflightProgress::PreflightProgress() : outer_(shown_preflight) {
  if (!preflight_output.print) return;
  slow_from_ = next_state_ = preflight_output.real_time() + kPreflightIsSlowAfter;
  shown_preflight = this;
}

PreflightProgress::~PreflightProgress() { shown_preflight = outer_; }

void PreflightProgress::note_state(TrueTime now, const std::function<std::string()>& describe) {
  if (shown_preflight == nullptr) return;
  const Duration real_time = preflight_output.real_time();
  if (real_time < shown_preflight->next_state_) return;
  shown_preflight->next_state_ = real_time + kPreflightStateEvery;
  shown_preflight->print_events();
  preflight_output.print(now, describe());
}

void PreflightProgress::note_event(TrueTime now, std::string text) {
  if (shown_preflight == nullptr) return;
  shown_preflight->events_.emplace_back(now, std::move(text));
  if (preflight_output.real_time() >= shown_preflight->slow_from_) shown_preflight->print_events();
}

void PreflightProgress::print_events() {
  for (const auto& [time, text] : std::exchange(events_, {})) preflight_output.print(time, text);
}

}  // namespace plumbline::scenarios
