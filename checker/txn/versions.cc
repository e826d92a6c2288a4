#include "checker/txn/versions.h"

#include <algorithm>
#include <utility>

#include "checker/txn/fractures.h"
#include "checker/txn/list_orders.h"
#include "checker/txn/registers.h"

namespace plumbline::checker::txn {
namespace {

// Goes once over the steps of all transactions that did not fail: what each read saw, and what
// contradicts the transaction's own steps or the others'.
class Reader {
 public:
  Reader(const Compiled& history, Versions& versions, ListOrders& lists, Findings& findings)
      : history_(history),
        versions_(versions),
        lists_(lists),
        findings_(findings),
        locals_(history.keys.size()),
        replaced_by_(history.keys.size() + history.elements.size(), kNone) {}

  void read_all() {
    for (now_ = 0; now_ < history_.transactions.size(); ++now_) {
      if (history_.transactions[now_].outcome == Outcome::kFail) continue;
      const auto steps = history_.steps_of(now_);
      for (std::uint32_t i = 0; i < steps.size(); ++i) take(steps, i);
    }
  }

 private:
  // What the transaction in hand has done to one key so far.
  struct Local {
    std::uint32_t transaction = kNone;
    std::uint32_t own = 0;          // Its appends, or writes.
    std::uint32_t element = kNone;  // The last of them.
    std::uint32_t version = kNone;  // The state it read before its first change.
    std::uint32_t failed = kNone;   // The failed element that it read instead.
    const Value* seen = nullptr;    // The last answer before its first change.
    std::size_t base = SIZE_MAX;    // How many elements of a list were there before it.
    std::size_t shown = 0;          // How many of the longest list its reads showed.
  };

  void take(std::span<const Step> steps, std::uint32_t i) {
    const Step& step = steps[i];
    step_ = history_.transactions[now_].steps_begin + i;
    const Key& key = history_.keys[step.key];
    if (key.is_unclear()) return find_garbage(step);
    Local& local = locals_[step.key];
    if (local.transaction != now_) {
      local = Local{};
      local.transaction = now_;
    }
    if (!step.reads()) {
      key.is_list() ? append(step, local) : write(step, local);
    } else {
      key.is_list() ? read_list(steps, i, local) : read_register(step, local);
    }
  }

  void report(Anomaly anomaly, const Step& step, Detail detail = Detail::kPlain,
              const Value* other = nullptr) {
    findings_.add({anomaly, detail, {}, {now_}, step.key, step.value, other});
  }

  // Even if the versions of a key are unclear, each value that is read needs a writer.
  void find_garbage(const Step& step) {
    const Value& value = *step.value;
    const Key& key = history_.keys[step.key];
    if (!step.reads() || value.is_nil() || same(value, history_.initial)) return;
    const bool in_parts = key.appended && value.is_list();
    // Elements may also come from a list that was written as a whole.
    if (in_parts && key.written) return;
    for (const Value& part :
         in_parts ? std::span<const Value>(value.list()) : std::span(&value, 1)) {
      if (history_.element_of(step.key, part) != kNone) continue;
      return report(Anomaly::kGarbageRead, step, Detail::kPlain, &part);
    }
  }

  void report_element(Anomaly anomaly, std::uint32_t element) {
    const Element& info = history_.elements[element];
    findings_.add({anomaly, Detail::kPlain, {}, {now_, info.transaction}, info.key, info.value});
  }

  // The longest read shows an append of this transaction without, or before, an earlier one.
  void report_torn(const Step& step, Detail detail, const Value* first) {
    const std::uint32_t reader = history_.keys[step.key].longest_reader;
    findings_.add({Anomaly::kG1b, detail, {}, {reader, now_}, step.key, step.value, first});
  }

  // Before its first change of a key the transaction had read `version` of it.
  void replaces(const Step& step, std::uint32_t version) {
    std::uint32_t& first = replaced_by_[version];
    if (first == kNone) {
      first = now_;
    } else {
      findings_.add({Anomaly::kLostUpdate,
                     Detail::kPlain,
                     {},
                     {first, now_},
                     step.key,
                     locals_[step.key].seen});
    }
  }

  void append(const Step& step, Local& local) {
    if (local.own == 0 && local.version != kNone) replaces(step, local.version);
    const std::uint32_t place = versions_.place[step.element];
    if (place < local.shown) report_element(Anomaly::kFutureRead, step.element);
    if (local.own > 0 && !lists_.of(step.key).broken) {
      const std::uint32_t before = versions_.place[local.element];
      const Value* const first = history_.elements[local.element].value;
      if (place != kNone && before == kNone) {
        report_torn(step, Detail::kTornAppends, first);
      } else if (place != kNone && place < before) {
        report_torn(step, Detail::kOutOfOrder, first);
      }
    }
    ++local.own;
    local.element = step.element;
  }

  void read_list(std::span<const Step> steps, std::uint32_t i, Local& local) {
    static const Value::List kEmpty;
    const Step& step = steps[i];
    const Key& key = history_.keys[step.key];
    const bool initial = key.is_untouched() && same(*step.value, history_.initial);
    const bool empty =
        initial || (step.value->is_nil() && (key.appended || history_.initial.is_nil()));
    if (!step.value->is_list() && !empty) {
      const Detail detail = key.appended ? Detail::kNotAList : Detail::kPlain;
      return report(Anomaly::kGarbageRead, step, detail, step.value);
    }
    const Value::List& list = empty ? kEmpty : step.value->list();
    const bool has_own = ends_with_own(steps, i, list, local.own);
    const std::size_t base = list.size() - (has_own ? local.own : 0);
    if (!has_own) {
      const Value* own = history_.elements[local.element].value;
      report(Anomaly::kInternal, step, Detail::kForgetsOwn, own);
    } else {
      if (local.base != SIZE_MAX && local.base != base) {
        report(Anomaly::kInternal, step, Detail::kRereads, local.seen);
      }
      local.base = base;
      local.seen = step.value;
    }
    const bool begins = list.empty() || same(list.data(), key.longest->data(), list.size());
    if (begins) {
      local.shown = std::max(local.shown, list.size());
      look(step, list, base, local);
    } else {
      look_at_odd_one(step, list, local);
    }
  }

  bool ends_with_own(std::span<const Step> steps, std::uint32_t i, const Value::List& list,
                     std::uint32_t own) const {
    if (list.size() < own) return false;
    const std::uint32_t key = steps[i].key;
    for (std::size_t end = list.size(); own > 0; --own, --end) {
      do {
        --i;
      } while (steps[i].reads() || steps[i].key != key);
      if (!same(list[end - 1], *steps[i].value)) return false;
    }
    return true;
  }

  // A read that is a beginning of the longest one.
  void look(const Step& step, const Value::List& list, std::size_t base, Local& local) {
    const ListOrder& order = lists_.of(step.key);
    if (order.first_garbage < list.size()) {
      report(Anomaly::kGarbageRead, step, Detail::kPlain, &list[order.first_garbage]);
    }
    if (order.first_failed < list.size()) {
      report_element(Anomaly::kG1a, history_.element_of(step.key, list[order.first_failed]));
    }
    if (base > order.known) return;
    const std::uint32_t version = versions_.list_versions[versions_.list_begin[step.key] + base];
    if (!versions_.is_initial(version)) {
      const std::uint32_t element = versions_.element_of(version);
      const Element& info = history_.elements[element];
      if (info.transaction == now_) return;
      if (!info.last && versions_.place[element] + 1 == base)
        report_element(Anomaly::kG1b, element);
    }
    if (local.own == 0) local.version = version;
    versions_.reads.push_back({now_, version, step_, true});
  }

  // A read that contradicts the longest one. What it shows still happened.
  void look_at_odd_one(const Step& step, const Value::List& list, const Local& local) {
    const Key& key = history_.keys[step.key];
    lists_.of(step.key).broken = true;
    findings_.add({Anomaly::kIncompatibleOrder,
                   Detail::kPlain,
                   {},
                   {now_, key.longest_reader},
                   step.key,
                   step.value,
                   nullptr});
    for (const Value& value : list) {
      const std::uint32_t element = history_.element_of(step.key, value);
      if (element == kNone) {
        report(Anomaly::kGarbageRead, step, Detail::kPlain, &value);
        continue;
      }
      const std::uint32_t writer = history_.elements[element].transaction;
      if (history_.transactions[writer].outcome == Outcome::kFail) {
        report_element(Anomaly::kG1a, element);
        continue;
      }
      versions_.happened[writer] = true;
      if (writer == now_ && !has_done(element, local)) {
        report_element(Anomaly::kFutureRead, element);
      }
      if (&value == &list.back() && writer != now_) {
        versions_.reads.push_back({now_, versions_.version_of(element), step_, false});
      }
    }
  }

  void write(const Step& step, Local& local) {
    if (local.own == 0 && local.version != kNone) replaces(step, local.version);
    if (local.own == 0 && local.failed != kNone) {
      const Element& below = history_.elements[local.failed];
      findings_.add({Anomaly::kDirtyUpdate,
                     Detail::kPlain,
                     {},
                     {now_, below.transaction},
                     step.key,
                     below.value,
                     step.value});
    }
    ++local.own;
    local.element = step.element;
    if (history_.elements[step.element].last && local.version != kNone) {
      versions_.before[versions_.version_of(step.element)] = local.version;
    }
  }

  // Whether the transaction in hand has made this element of its own already.
  static bool has_done(std::uint32_t element, const Local& local) {
    return local.own > 0 && element <= local.element;
  }

  void read_register(const Step& step, Local& local) {
    if (local.own > 0) {
      const Value* const own = history_.elements[local.element].value;
      if (same(*own, *step.value)) return;
      report(Anomaly::kInternal, step, Detail::kForgetsOwn, own);
    } else {
      if (local.seen != nullptr && !same(*local.seen, *step.value)) {
        report(Anomaly::kInternal, step, Detail::kRereads, local.seen);
      }
      local.seen = step.value;
    }
    if (same(*step.value, history_.initial)) return saw(step.key, true, local);
    const std::uint32_t element = history_.element_of(step.key, *step.value);
    if (element == kNone) return report(Anomaly::kGarbageRead, step, Detail::kPlain, step.value);
    const Element& info = history_.elements[element];
    if (history_.transactions[info.transaction].outcome == Outcome::kFail) {
      local.failed = element;
      return report_element(Anomaly::kG1a, element);
    }
    versions_.happened[info.transaction] = true;
    if (info.transaction == now_) {
      if (!has_done(element, local)) report_element(Anomaly::kFutureRead, element);
      return;
    }
    if (info.last) return saw(versions_.version_of(element), true, local);
    report_element(Anomaly::kG1b, element);
    saw(versions_.version_of(last_of(info)), false, local);
  }

  void saw(std::uint32_t version, bool replaced_known, Local& local) {
    versions_.reads.push_back({now_, version, step_, replaced_known});
    if (replaced_known && local.own == 0) local.version = version;
  }

  // The last element that the same transaction wrote to the same key.
  std::uint32_t last_of(const Element& info) const {
    for (const Step& step : history_.steps_of(info.transaction)) {
      const bool good = step.key == info.key && !step.reads();
      if (good && history_.elements[step.element].last) return step.element;
    }
    return kNone;
  }

  const Compiled& history_;
  Versions& versions_;
  ListOrders& lists_;
  Findings& findings_;
  std::uint32_t now_ = 0;
  std::uint32_t step_ = 0;
  std::vector<Local> locals_;
  std::vector<std::uint32_t> replaced_by_;  // By version: who read it and replaced it.
};

}  // namespace

Versions find_versions(const Compiled& history, Findings& findings) {
  Versions versions;
  versions.before.assign(history.keys.size() + history.elements.size(), kNone);
  versions.happened.reserve(history.transactions.size());
  for (const Transaction& txn : history.transactions) {
    versions.happened.push_back(txn.outcome == Outcome::kOk);
  }
  ListOrders lists(history, versions, findings);
  Reader(history, versions, lists, findings).read_all();
  lists.add_unread();
  RegisterOrders(history, versions, findings).order();
  find_fractures(history, versions, findings);
  return versions;
}

}  // namespace plumbline::checker::txn
