#include "scenarios/stores/controller/api/model.h"

#include <algorithm>
#include <utility>

#include "nodes/base/base64.h"

namespace plumbline::scenarios::api {
namespace {

using namespaces::Command;
using namespaces::Item;
using namespaces::Type;

// The work of one tick.
constexpr std::size_t kExpiredKeysMax = 1000;
constexpr std::size_t kExpiredBytesMax = 4 << 20;
constexpr std::size_t kForgottenRowsMax = 4000;
constexpr std::size_t kHistoryRowBytes = 64;

bool conditions_hold(const Item& item, const Version* old) {
  if (item.if_revision && *item.if_revision != (old ? old->revision : Revision())) return false;
  if (old == nullptr) return !item.if_exists && !item.expected;
  const auto& [type, data] = *old->value;
  return !item.expected || *item.expected == (type == Type::kBytes ? encode_base64(data) : data);
}

const Version* last_up_to(const std::vector<Version*>& versions, Revision at) {
  for (auto one = versions.rbegin(); one != versions.rend(); ++one) {
    if ((*one)->revision <= at) return *one;
  }
  return nullptr;
}

}  // namespace

const access::Token* State::find_token(const Bytes& digest) const {
  for (const auto& [name, token] : *tokens) {
    if (token.digest == digest) return &token;
  }
  return nullptr;
}

bool allows(const access::Token& token, access::Right right, const std::string& space) {
  for (const auto& [names, read, write] : token.permissions) {
    const bool covers = names.end.empty() ? space == names.key : space.starts_with(names.key);
    if (covers && (right == access::Right::kRead ? read : write)) return true;
  }
  return false;
}

Model::Model(const Model& old, Index index, Revision base)
    : states_(2, old.at(index)), base_(base) {
  for (const Version* const kept : old.list("", now().revision)) {
    Version& version = add(*kept);
    version.revision = base;
    version.forgotten_at = 0;
    version.next = nullptr;
  }
  forgotten_ = versions_.size();
  for (State& state : states_) state.revision = state.forgotten = base;
}

Answer Model::execute(const Command& command) {
  skip();
  State& state = states_.back();
  state.clock = std::max(state.clock, command.clock);
  Answer made = is_allowed(command) ? dispatch(command) : answer(403);
  state.next_expiry.reset();
  if (!expiries_.empty()) state.next_expiry = std::get<Duration>(*expiries_.begin());
  return made;
}

Answer Model::dispatch(const Command& command) {
  switch (command.kind) {
    case Command::Kind::kWrite:
      return command.attempt.session ? write_once(command) : write(command);
    case Command::Kind::kPutToken:
    case Command::Kind::kRevokeToken: return answer(change_token(command));
    case Command::Kind::kOpenSession: open_session(command); break;
    case Command::Kind::kTick:
      expire(command.time);
      forget(command.tick);
      break;
  }
  return answer(200);
}

bool Model::is_allowed(const Command& command) const {
  if (command.caller.empty()) return true;
  const access::Token* const token = now().find_token(command.caller);
  if (token == nullptr) return false;
  if (command.kind != Command::Kind::kWrite) return command.kind == Command::Kind::kOpenSession;
  for (const Item& item : command.writes) {
    const bool has_condition = item.if_revision || item.if_exists || item.expected;
    const bool reads = has_condition || item.delta || item.restore;
    if (reads && !allows(*token, access::Right::kRead, command.space)) return false;
  }
  return allows(*token, access::Right::kWrite, command.space);
}

void Model::open_session(const Command& command) {
  if (sessions_.size() == machine::Sessions::kSessionsMax) {
    const auto last_use = [](const auto& session) { return session.second.used; };
    sessions_.erase(std::ranges::min_element(sessions_, {}, last_use));
  }
  sessions_[SessionId(last())] = {command.caller, command.nonce, last()};
}

Answer Model::write_once(const Command& command) {
  const auto& [id, sequence, first] = command.attempt;
  if (!sessions_.contains(id)) return answer(410);
  Session& session = sessions_.at(id);
  if (session.caller != command.caller || session.nonce != command.nonce) return answer(410);
  session.used = last();
  session.first = std::max(session.first, first);
  if (sequence < session.first) return answer(410);
  if (!session.answers.contains(sequence)) session.answers[sequence] = write(command);
  return session.answers[sequence];
}

Answer Model::write(const Command& command) {
  Updates expired;
  std::size_t replaced_bytes = 0;
  for (const Item& item : command.writes) {
    const Version* const old = find(command.space, item.key, now().revision);
    if (old == nullptr) continue;
    replaced_bytes += old->value->data.size();
    if (old->ttl != Duration() && old->expires_at <= now().clock)
      expired[item.key] = {command.space, item.key};
  }
  if (replaced_bytes > namespaces::kReplacedBytesMax) return answer(413);
  commit(std::move(expired), command.time);
  Updates updates;
  std::string sum;
  for (const Item& item : command.writes) {
    Version& update = updates[item.key] = {command.space, item.key, item.value};
    if (const int status = plan(item, update); status != 200) return answer(status);
    if (item.delta) sum = update.value->data;
  }
  commit(std::move(updates), command.time);
  return {200, now().revision, sum};
}

int Model::plan(const Item& item, Version& update) const {
  const Version* const old = find(update.space, item.key, now().revision);
  if (!conditions_hold(item, old)) return 412;
  update.ttl = milliseconds(item.ttl_ms);
  update.expires_at = now().clock + update.ttl;
  if (item.restore) {
    const Version* const past = find(update.space, item.key, *item.restore);
    if (!knows(last(), past, *item.restore)) return 410;
    if (past == nullptr) return 404;
    update.value = past->value;
  }
  if (!item.delta) return 200;
  std::int64_t sum = *item.delta;
  if (old != nullptr) {
    if (old->value->type != Type::kInt) return 409;
    if (__builtin_add_overflow(sum, std::stoll(old->value->data), &sum)) return 409;
    update.ttl = old->ttl;
    update.expires_at = old->expires_at;
  }
  update.value = {Type::kInt, std::to_string(sum)};
  return 200;
}

void Model::commit(Updates updates, std::int64_t time) {
  const Revision before = now().revision;
  for (auto& [key, update] : updates) {
    const Version* const old = find(update.space, key, before);
    if (old == nullptr && !update.value) continue;
    states_.back().revision = update.revision = before.next();
    update.clock = now().clock;
    update.time = time;
    update.history_bytes = kHistoryRowBytes + 2 * (update.space.size() + key.size());
    if (old != nullptr) {
      expiries_.erase({old->expires_at, old->space, key});
      update.time = std::max(time, old->time);
      update.history_bytes += old->value->data.size();
    }
    history_bytes_ += add(std::move(update)).history_bytes;
  }
}

Version& Model::add(Version version) {
  Version& added = versions_.emplace_back(std::move(version));
  std::vector<Version*>& of_key = spaces_[added.space][added.key];
  if (!of_key.empty()) of_key.back()->next = &added;
  of_key.push_back(&added);
  if (added.ttl != Duration()) expiries_.emplace(added.expires_at, added.space, added.key);
  return added;
}

int Model::change_token(const Command& command) {
  Tokens tokens = *now().tokens;
  tokens.erase(command.token.name);
  if (command.kind == Command::Kind::kPutToken) {
    const access::Token* const other = now().find_token(command.token.digest);
    if (other != nullptr && other->name != command.token.name) return 409;
    tokens[command.token.name] = command.token;
  }
  states_.back().tokens = std::make_shared<Tokens>(std::move(tokens));
  return 200;
}

void Model::expire(std::int64_t time) {
  std::map<std::string, Updates> deletes;
  std::size_t keys = 0;
  std::size_t bytes = 0;
  for (const auto& [deadline, space, key] : expiries_) {
    if (deadline > now().clock || ++keys > kExpiredKeysMax || bytes >= kExpiredBytesMax) break;
    bytes += find(space, key, now().revision)->value->data.size();
    deletes[space][key] = {space, key};
  }
  for (auto& [space, updates] : deletes) commit(std::move(updates), time);
}

void Model::forget(const namespaces::Tick& tick) {
  const std::size_t end = std::min(versions_.size(), forgotten_ + kForgottenRowsMax);
  for (; forgotten_ < end; ++forgotten_) {
    Version& oldest = versions_[forgotten_];
    const bool is_young = now().clock - oldest.clock < tick.history_age;
    if (is_young && history_bytes_ <= tick.history_bytes) return;
    oldest.forgotten_at = last();
    history_bytes_ -= oldest.history_bytes;
    states_.back().forgotten = oldest.revision;
  }
}

const Version* Model::last_version(const std::string& space, const std::string& key,
                                   Revision at) const {
  const auto keys = spaces_.find(space);
  if (keys == spaces_.end()) return nullptr;
  const auto versions = keys->second.find(key);
  return versions == keys->second.end() ? nullptr : last_up_to(versions->second, at);
}

const Version* Model::find(const std::string& space, const std::string& key, Revision at) const {
  const Version* const version = last_version(space, key, at);
  return version != nullptr && version->value ? version : nullptr;
}

// A value stays readable as long as the history has the change that replaced it.
bool Model::knows(Index index, const Version* found, Revision at) const {
  if (at > states_[index].revision) return false;
  if (found == nullptr) return at >= states_[index].forgotten;
  return found->next == nullptr || found->next->forgotten_at > index;
}

std::vector<const Version*> Model::list(const std::string& space, Revision at) const {
  std::vector<const Version*> found;
  for (const auto& [name, keys] : spaces_) {
    if (!space.empty() && name != space) continue;
    for (const auto& [key, versions] : keys) {
      const Version* const version = last_up_to(versions, at);
      if (version != nullptr && version->value) found.push_back(version);
    }
  }
  return found;
}

std::vector<const Version*> Model::changes(const std::string& space, Revision after,
                                           Revision until) const {
  std::vector<const Version*> found;
  auto one = std::ranges::upper_bound(versions_, after, {}, &Version::revision);
  for (; one != versions_.end() && one->revision <= until; ++one) {
    if (space.empty() || one->space == space) found.push_back(&*one);
  }
  return found;
}

Revision Model::last_change(const std::string& space, Revision at) const {
  auto one = std::ranges::upper_bound(versions_, at, {}, &Version::revision);
  while (spaces_.contains(space) && one != versions_.begin()) {
    if ((--one)->space == space) return one->revision;
  }
  return base_;
}

std::vector<std::string> Model::spaces() const {
  std::vector<std::string> names;
  for (const auto& [name, keys] : spaces_) names.push_back(name);
  return names;
}

}  // namespace plumbline::scenarios::api
