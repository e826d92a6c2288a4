#include "tests/checker/txn/level_twin.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace plumbline::checker {
namespace {

constexpr std::size_t kNobody = SIZE_MAX;

// One set of bits for each transaction: those that come after it.
using Relation = std::vector<std::uint32_t>;

Relation joined(Relation a, const Relation& b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] |= b[i];
  return a;
}

// a, then b.
Relation followed(const Relation& a, const Relation& b) {
  Relation out(a.size(), 0);
  for (std::size_t i = 0; i < a.size(); ++i) {
    for (std::size_t j = 0; j < a.size(); ++j) {
      if ((a[i] >> j & 1) != 0) out[i] |= b[j];
    }
  }
  return out;
}

Relation closed(Relation r) {
  for (std::size_t k = 0; k < r.size(); ++k) {
    for (std::uint32_t& row : r) {
      if ((row >> k & 1) != 0) row |= r[k];
    }
  }
  return r;
}

bool acyclic(const Relation& r) {
  const Relation all = closed(r);
  for (std::size_t i = 0; i < all.size(); ++i) {
    if ((all[i] >> i & 1) != 0) return false;
  }
  return true;
}

// What is wrong whatever the order is.
struct Faults {
  bool impossible = false;  // No level allows it.
  bool dirty = false;       // Read committed forbids it.
  bool internal = false;    // Read atomic forbids it.
  bool lost_update = false;
};

// A read of what the transaction itself had not written before.
struct Outer {
  std::size_t reader = 0;
  Value key;
  Value seen;  // A value of a register, or the last element of a list; the initial value if none.
  bool first = false;
  bool whole = true;  // Of the writer's changes to the key, it saw the last.
};

struct LevelRule {
  std::string_view name;
  int cycles;  // 0: of writes; 1: of writes and reads; 2 to 4: with one, no two adjacent, any.
  bool atomic = false;
  bool monotonic = false;
  bool cursor = false;
  int order = 0;  // 1: of sessions; 2: of real time.
  bool causal = false;
};
constexpr std::array kLevelRules = {
    LevelRule{"read-uncommitted", 0},
    LevelRule{"read-committed", 1},
    LevelRule{"monotonic-atomic-view", 1, false, true},
    LevelRule{"read-atomic", 1, true, true},
    LevelRule{"cursor-stability", 1, false, false, true},
    LevelRule{"consistent-view", 2, false, true, true},
    LevelRule{"repeatable-read", 4, true, true, true},
    LevelRule{"parallel-snapshot-isolation", 2, true, true, true},
    LevelRule{"snapshot-isolation", 3, true, true, true},
    LevelRule{"serializable", 4, true, true, true},
    LevelRule{"strong-session-read-committed", 1, false, false, false, 1},
    LevelRule{"causal", 1, true, true, false, 1, true},
    LevelRule{"strong-read-committed", 1, false, false, false, 2},
    LevelRule{"strong-session-snapshot-isolation", 3, true, true, true, 1},
    LevelRule{"strong-snapshot-isolation", 3, true, true, true, 2},
    LevelRule{"strong-session-serializable", 4, true, true, true, 1},
    LevelRule{"strict-serializable", 4, true, true, true, 2},
};

class LevelOrders {
 public:
  LevelOrders(const History& history, const Value& initial)
      : ops_(history.operations), initial_(initial) {
    for (std::size_t i = 0; i < ops_.size(); ++i) {
      for (const Value& step : steps_of(i)) {
        const Value::List& parts = step.list();
        if (parts[0].text() == "append" || parts[2].is_list()) lists_ = true;
        if (parts[0].text() == "r") continue;
        writes_[parts[1]][i].push_back(parts[2]);
      }
    }
    for (std::size_t i = 0; i < ops_.size(); ++i)
      happened_.push_back(ops_[i].outcome == Outcome::kOk);
    for (std::size_t i = 0; i < ops_.size(); ++i) {
      if (ops_[i].outcome == Outcome::kOk) read(i);
    }
  }

  std::vector<std::string_view> allowed() {
    if (faults_.impossible) return {};
    find_odd_lists();
    if (lists_ && faults_.dirty) return {};
    for (auto& [key, writers] : writes_) {
      std::vector<std::size_t>& order = orders_[key];
      for (const auto& [writer, values] : writers) {
        if (happened_[writer]) order.push_back(writer);
      }
    }
    try_orders(orders_.begin());
    return {allowed_.begin(), allowed_.end()};
  }

 private:
  const Values& steps_of(std::size_t i) const {
    return ops_[i].outcome == Outcome::kOk ? ops_[i].results : ops_[i].arguments;
  }

  std::size_t writer_of(const Value& key, const Value& value) const {
    std::size_t found = kNobody;
    const auto writers = writes_.find(key);
    if (writers == writes_.end()) return kNobody;
    for (const auto& [writer, values] : writers->second) {
      const bool wrote = std::find(values.begin(), values.end(), value) != values.end();
      if (wrote && (found == kNobody || ops_[found].outcome == Outcome::kFail)) found = writer;
    }
    return found;
  }

  void read(std::size_t i) {
    std::map<Value, Value::List> own;
    std::map<Value, Value> before;
    for (const Value& step : steps_of(i)) {
      const Value::List& parts = step.list();
      Value::List& mine = own[parts[1]];
      if (parts[0].text() != "r") {
        mine.push_back(parts[2]);
        continue;
      }
      Value outer = parts[2];
      if (lists_) {
        Value::List list = outer.is_nil() ? Value::List() : outer.list();
        see_elements(i, parts[1], list, mine);
        const bool ends =
            list.size() >= mine.size() && std::equal(mine.rbegin(), mine.rend(), list.rbegin());
        if (ends) list.resize(list.size() - mine.size());
        if (!ends) faults_.internal = true;
        outer = Value(list);
        if (!ends) {
          take(i, parts[1], outer, false);
          continue;
        }
      } else if (!mine.empty()) {
        if (outer == mine.back()) continue;
        faults_.internal = true;
        see_value(i, parts[1], outer, mine);
        take(i, parts[1], outer, false);
        continue;
      } else {
        see_value(i, parts[1], outer, mine);
      }
      const auto [at, first] = before.try_emplace(parts[1], outer);
      if (!first && at->second != outer) faults_.internal = true;
      at->second = outer;
      take(i, parts[1], outer, mine.empty());
    }
  }

  void see_elements(std::size_t i, const Value& key, const Value::List& list,
                    const Value::List& mine) {
    reads_.emplace_back(key, list);
    std::set<Value> seen;
    for (const Value& value : list) {
      if (!seen.insert(value).second) faults_.impossible = true;
      see_value(i, key, value, mine);
    }
  }

  void see_value(std::size_t i, const Value& key, const Value& value, const Value::List& mine) {
    if (!lists_ && value == initial_) return;
    const std::size_t writer = writer_of(key, value);
    if (writer == kNobody) {
      faults_.impossible = true;
      return;
    }
    if (writer == i && std::find(mine.begin(), mine.end(), value) == mine.end()) {
      faults_.impossible = true;
    }
    if (ops_[writer].outcome == Outcome::kFail) faults_.dirty = true;
    if (ops_[writer].outcome == Outcome::kUnknown) happened_[writer] = true;
  }

  // `outer` is the state without the transaction's own changes.
  void take(std::size_t i, const Value& key, const Value& outer, bool first) {
    Outer read{i, key, outer, first};
    if (lists_) read.seen = outer.list().empty() ? initial_ : outer.list().back();
    const std::size_t writer = read.seen == initial_ ? kNobody : writer_of(key, read.seen);
    if (writer == i || (writer != kNobody && ops_[writer].outcome == Outcome::kFail)) return;
    if (writer != kNobody) read.whole = writes_[key][writer].back() == read.seen;
    if (!read.whole) faults_.dirty = true;
    // An update follows the last read of a whole version before it.
    for (Outer& earlier : outer_) {
      if (first && read.whole && earlier.reader == i && earlier.key == key) earlier.first = false;
    }
    outer_.push_back(read);
  }

  // Reads of lists that only read uncommitted might allow, in a way that is not defined.
  void find_odd_lists() {
    for (const auto& [key, list] : reads_) {
      for (const auto& [other_key, other] : reads_) {
        const std::size_t common = std::min(list.size(), other.size());
        if (key == other_key &&
            !std::equal(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(common),
                        other.begin()))
          faults_.dirty = true;
      }
      std::map<std::size_t, std::size_t> shown;
      for (const Value& value : list) {
        const std::size_t writer = writer_of(key, value);
        if (writer != kNobody && writes_[key][writer][shown[writer]++] != value)
          faults_.dirty = true;
      }
    }
  }

  void try_orders(std::map<Value, std::vector<std::size_t>>::iterator key) {
    if (allowed_.size() == kLevelRules.size()) return;
    if (key == orders_.end()) return judge();
    std::vector<std::size_t>& order = key->second;
    std::sort(order.begin(), order.end());
    do {
      if (agrees_with_lists(key->first, order)) try_orders(std::next(key));
    } while (std::next_permutation(order.begin(), order.end()));
  }

  // Each list that was read is the beginning of all appends.
  bool agrees_with_lists(const Value& key, const std::vector<std::size_t>& order) {
    if (!lists_) return true;
    Value::List all;
    for (const std::size_t writer : order) {
      const Value::List& values = writes_[key][writer];
      all.insert(all.end(), values.begin(), values.end());
    }
    return std::all_of(reads_.begin(), reads_.end(), [&](const auto& read) {
      return read.first != key || (read.second.size() <= all.size() &&
                                   std::equal(read.second.begin(), read.second.end(), all.begin()));
    });
  }

  // How many of the writers come no later than what was read.
  std::size_t place_of(const Outer& read) {
    const std::vector<std::size_t>& order = orders_[read.key];
    if (read.seen == initial_) return 0;
    const auto at = std::find(order.begin(), order.end(), writer_of(read.key, read.seen));
    return static_cast<std::size_t>(at - order.begin()) + 1;
  }

  void judge() {
    const std::size_t count = ops_.size();
    Relation ww(count, 0);
    Relation wr(count, 0);
    Relation rw(count, 0);
    for (const auto& [key, order] : orders_) {
      for (std::size_t a = 0; a < order.size(); ++a) {
        for (std::size_t b = a + 1; b < order.size(); ++b) ww[order[a]] |= 1U << order[b];
      }
    }
    bool monotonic = true;
    bool atomic = true;
    bool updates = true;
    bool replaces = true;
    for (std::size_t i = 0; i < outer_.size(); ++i) {
      const Outer& read = outer_[i];
      const std::vector<std::size_t>& order = orders_[read.key];
      const std::size_t place = place_of(read);
      if (place > 0) wr[order[place - 1]] |= 1U << read.reader;
      for (std::size_t at = place; at < order.size() && read.whole; ++at) {
        if (order[at] != read.reader) rw[read.reader] |= 1U << order[at];
      }
      const auto own = std::find(order.begin(), order.end(), read.reader);
      const bool changes = own != order.end() && read.first && read.whole;
      if (changes && own < order.begin() + static_cast<std::ptrdiff_t>(place)) replaces = false;
      for (std::size_t j = 0; j < outer_.size(); ++j) {
        const Outer& other = outer_[j];
        if (changes && other.first && other.key == read.key && other.reader != read.reader &&
            other.seen == read.seen &&
            std::find(order.begin(), order.end(), other.reader) != order.end()) {
          updates = false;
        }
        if (place == 0 || other.reader != read.reader || other.key == read.key) continue;
        const std::vector<std::size_t>& others = orders_[other.key];
        const auto missed = std::find(others.begin(), others.end(), order[place - 1]);
        if (missed == others.end() || !other.whole) continue;
        if (missed < others.begin() + static_cast<std::ptrdiff_t>(place_of(other))) continue;
        atomic = false;
        if (j > i) monotonic = false;
      }
    }
    if (!replaces) return;
    for (const LevelRule& rule : kLevelRules) {
      if (allowed_.contains(rule.name)) continue;
      if (rule.cycles > 0 && faults_.dirty) continue;
      if (rule.atomic && (faults_.internal || !atomic)) continue;
      if (rule.monotonic && !monotonic) continue;
      if (rule.cursor && !updates) continue;
      Relation plain = rule.cycles == 0 ? ww : joined(ww, wr);
      if (rule.order > 0) plain = joined(plain, precedence(rule.order == 2));
      if (!acyclic(plain)) continue;
      const Relation after = closed(plain);
      if (rule.cycles == 2 && !single_free(followed(rw, after), rw)) continue;
      if (rule.cycles == 3 && !acyclic(joined(plain, followed(rw, plain)))) continue;
      if (rule.cycles == 4 && !acyclic(joined(plain, rw))) continue;
      if (rule.causal && !single_free(followed(rw, closed(joined(wr, precedence(false)))), rw))
        continue;
      allowed_.insert(rule.name);
    }
  }

  // No walk of one anti-dependency and then others leads back.
  static bool single_free(const Relation& walks, const Relation& rw) {
    for (std::size_t i = 0; i < rw.size(); ++i) {
      if (((walks[i] | rw[i]) >> i & 1) != 0) return false;
    }
    return true;
  }

  Relation precedence(bool realtime) const {
    Relation out(ops_.size(), 0);
    for (std::size_t a = 0; a < ops_.size(); ++a) {
      for (std::size_t b = 0; b < ops_.size(); ++b) {
        if (a == b || ops_[a].outcome != Outcome::kOk || !happened_[b]) continue;
        const bool session = ops_[a].process == ops_[b].process && a < b;
        const bool clock = realtime && ops_[a].returned_at < ops_[b].invoked_at;
        if (session || clock) out[a] |= 1U << b;
      }
    }
    return out;
  }

  const std::vector<Operation>& ops_;
  const Value& initial_;
  bool lists_ = false;
  // By key and transaction.
  std::map<Value, std::map<std::size_t, Value::List>> writes_;
  std::vector<bool> happened_;
  Faults faults_;
  std::vector<std::pair<Value, Value::List>> reads_;
  std::vector<Outer> outer_;
  std::map<Value, std::vector<std::size_t>> orders_;  // By key: the writers, in the order on trial.
  std::set<std::string_view> allowed_;
};

}  // namespace

LevelTwin::LevelTwin(const History& history, const Value& initial)
    : allowed_(LevelOrders(history, initial).allowed()) {}

bool LevelTwin::allows(std::string_view level) const {
  return std::find(allowed_.begin(), allowed_.end(), level) != allowed_.end();
}

}  // namespace plumbline::checker
