#include "nodes/controller/namespaces/machine.h"

#include "nodes/base/marks.h"
#include "nodes/controller/namespaces/command.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/states.h"
#include "nodes/trace/trace.h"
#include "nodes/world/aside.h"

namespace plumbline::namespaces {
namespace {

const trace::Probe kDiscarded{"controller.database_discarded", trace::Probe::Need::kAfterDamage};
const trace::Probe kLoaded{"controller.database_loaded", trace::Probe::Need::kOptional};

// A longer command is decoded only on a worker.
constexpr std::size_t kForecastBytesMax = 64 << 10;

}  // namespace

Status with_advice(const Status& done) {
  if (done || done.error().code != Errc::kCorrupt) return done;
  return Error{Errc::kCorrupt,
               done.error().message() +
                   " (to start from a backup: plumbd controller --restore FILE --data "
                   "NEW_DIRECTORY)",
               true};
}

Status Machine::open(Yield& yield) {
  // After kNoSpace, the database may be open already.
  tables_.reset();
  Result<std::shared_ptr<storage::SqliteStore>> opened = Errc::kCrashed;
  world_.workers.run(yield, [&] { opened = storage::SqliteStore::open(world_, root_); });
  return with_advice(use(yield, std::move(opened)));
}

Status Machine::discard(Yield& yield) {
  world_.trace.reached(kDiscarded);
  const auto replace = [&world = world_, root = root_] {
    return set_aside(Yield::never(), world.disk, root);
  };
  // A batch must not find its files removed.
  if (const auto tables = tables_) return tables->store().write(yield, replace);
  Status done;
  world_.workers.run(yield, [&] { done = replace(); });
  return done;
}

Status Machine::load(Yield& yield, LogIndex index, machine::Snapshot& from) {
  const Status done = use(yield, storage::SqliteStore::load(yield, world_, root_, from));
  if (done) world_.trace.reached(kLoaded);
  if (!done || position_.applied == index) return done;
  return Error{Errc::kInvalid, "the snapshot has the state after entry " +
                                   std::to_string(position_.applied.value) + ", not after entry " +
                                   std::to_string(index.value)};
}

Status Machine::keep_loaded(Yield& yield, LogIndex index) {
  return tables_->store().keep_loaded(yield, index);
}

Status Machine::resume_loaded(Yield& yield, LogIndex index) {
  return storage::resume_take_over(yield, world_.disk, root_, index);
}

Status Machine::use(Yield& yield, Result<std::shared_ptr<storage::SqliteStore>> opened) {
  if (!opened) return opened.error();
  tables_ = std::make_shared<WriteBehind>(world_, std::move(*opened));
  const Result<Position> position = tables_->open(yield);
  if (!position) return position.error();
  position_ = *position;
  return {};
}

void Machine::begin() {
  if (follower_ != nullptr) follower_->begin(tables_->writer().summary());
}

std::optional<std::string> Machine::refusal(BytesView bytes) const {
  const std::optional<Command> command = decode_command(bytes);
  if (!command) return "this store takes keys by HTTP, as in GET /v1/kv";
  std::optional<Problem> problem = problem_of(*command);
  if (!problem) return std::nullopt;
  return std::move(problem->text);
}

void Machine::expect(Yield& yield, const std::vector<Blob>& commands) {
  batch_ = {.commands = commands};
  first_ = position_.applied.next();
  if (forecast_) forecast_batch();
  const std::size_t known = batch_.executed.size();
  // A batch is answered before SQLite has it only if the forecast has every answer. The commands
  // are durable in the Raft log, which repeats them after a crash.
  is_forecast_ = forecast_ && known == commands.size();
  done_ = is_forecast_ ? Status() : tables_->execute(yield, batch_);
  const bool is_cut = (done_ || lacks_space()) && !batch_.executed.empty() &&
                      batch_.executed.size() < commands.size();
  if (is_cut) batch_.commands.resize(batch_.executed.size());
  last_of_cut_ = is_cut ? position_.applied.plus(batch_.commands.size()) : LogIndex();
  if (!forecast_ || (!done_ && !lacks_space())) return;
  for (std::size_t i = known; i < batch_.executed.size(); ++i) {
    const auto& [command, answer, position, weight] = batch_.executed[i];
    forecast_->note(position.applied, command, answer);
  }
}

// Stops at the first command that needs the tables.
void Machine::forecast_batch() {
  batch_.executed.reserve(batch_.commands.size());
  Position position = position_;
  for (const Blob& bytes : batch_.commands) {
    position.applied = position.applied.next();
    if (bytes.view().empty()) {
      batch_.executed.push_back({.position = position});
      continue;
    }
    if (bytes.size() > kForecastBytesMax || marks::unusual("controller.no_forecast")) return;
    std::optional<Command> command = decode_command(bytes.view());
    if (!command) return;
    std::optional<machine::Answer> answer = forecast_->execute(position.applied, *command);
    if (!answer) return;
    add_to_position(position, bytes.view(), *answer, forecast_->revision());
    batch_.executed.push_back({std::move(*command), std::move(*answer), position});
  }
}

// A full disk does not change the answers, which the group sends only after end_batch().
Result<machine::Answer> Machine::apply(Yield& /*yield*/, LogIndex index, BytesView command) {
  if (!done_ && !lacks_space()) return with_advice(done_).error();
  const std::uint64_t at = index.value - first_.value;
  if (command.empty() || at >= batch_.executed.size())
    return Error{Errc::kInvalid, kUnknownCommand};
  position_ = batch_.executed[at].position;
  return std::move(batch_.executed[at].answer);
}

Status Machine::end_batch(Yield& yield, LogIndex applied) {
  if (is_forecast_) {
    done_ = tables_->enqueue(yield, batch_);
  } else if (lacks_space()) {
    done_ = tables_->execute(yield, batch_);
  }
  if (!done_) return with_advice(done_);
  if (is_forecast_) {
    batch_.changes = forecast_->take_changes();
  } else if (forecast_) {
    forecast_->continue_from(batch_.changes.summary);
  } else {
    forecast_.emplace(batch_.changes.summary, tables_->writer().sessions());
  }
  position_.applied = applied;
  // Streams are woken only here, when a change is committed and each new read will see it.
  if (follower_ != nullptr) follower_->follow(batch_.changes);
  batch_ = {};
  return {};
}

void Machine::read(BytesView request, Answered done) {
  // A key of the map, which this store does not have.
  const auto outcome = request.empty() ? machine::Outcome::kOk : machine::Outcome::kInvalid;
  done(machine::Answer{.outcome = outcome, .revision = revision()});
}

Result<std::shared_ptr<machine::Capture>> Machine::capture(Yield& yield) { return back_up(yield); }

std::uint64_t Machine::capture_bytes() const { return tables_ ? tables_->capture_bytes() : 0; }

std::uint64_t Machine::bytes() const {
  return tables_ ? tables_->store().sizes().pages * storage::kSqlitePageBytes : 0;
}

Status Machine::show(Yield& yield, const View& view) const {
  const std::shared_ptr<WriteBehind> tables = tables_;
  return with_advice(tables->show(yield, view));
}

Result<std::shared_ptr<machine::Capture>> Machine::back_up(Yield& yield) const {
  const std::shared_ptr<WriteBehind> tables = tables_;
  const auto captured = tables->capture(yield);
  return captured ? captured : with_advice(captured.error()).error();
}

}  // namespace plumbline::namespaces
