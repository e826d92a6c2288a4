#include "tests/nodes/etcd/mvcc/text.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace plumbline::mvcc::testing {
namespace {

constexpr std::array<std::string_view, 5> kSorts = {"key", "version", "create", "mod", "value"};
constexpr std::array<std::string_view, 4> kRelations = {"=", ">", "<", "!="};
constexpr std::array<std::string_view, 5> kTargets = {"version", "create", "mod", "value", "lease"};

std::string escaped(BytesView bytes) {
  if (bytes.empty()) return "\"\"";
  std::string text;
  for (const char c : bytes) text += c == '\0' ? std::string("\\0") : std::string(1, c);
  return text;
}

Bytes unescaped(std::string word) {
  if (word == "\"\"") return {};
  for (std::size_t at; (at = word.find("\\0")) != std::string::npos;) word.replace(at, 2, 1, '\0');
  return word;
}

KeyRange parse_range(const std::string& word) {
  const std::size_t dots = word.find("..");
  if (dots == std::string::npos) return {unescaped(word), {}};
  const std::string end = word.substr(dots + 2);
  return {unescaped(word.substr(0, dots)), end.empty() ? Bytes(1, '\0') : unescaped(end)};
}

std::string text_of(const KeyRange& keys) {
  if (keys.single()) return escaped(keys.key);
  return escaped(keys.key) + ".." + (keys.endless() ? "" : escaped(keys.end));
}

template <std::size_t n>
int index_of(const std::array<std::string_view, n>& names, const std::string& name) {
  const auto at = std::find(names.begin(), names.end(), name);
  if (at == names.end()) throw std::invalid_argument("unknown word " + name);
  return static_cast<int>(at - names.begin());
}

class Parser {
 public:
  explicit Parser(const std::string& text) {
    std::istringstream in(text);
    for (std::string word; in >> word;) words_.push_back(word);
  }

  Operation operation() {
    const std::string kind = take();
    if (kind == "put") return {put()};
    if (kind == "get") return {get()};
    if (kind == "del") return {erase()};
    if (kind == "txn") return {txn()};
    if (kind == "nothing") return {};
    throw std::invalid_argument("unknown command " + kind);
  }

 private:
  std::string take() { return at_ < words_.size() ? words_[at_++] : ""; }
  bool take(const std::string& word) {
    if (at_ == words_.size() || words_[at_] != word) return false;
    ++at_;
    return true;
  }
  // "limit=3" gives 3.
  template <class Number>
  bool take_number(const std::string& name, Number& into) {
    if (at_ == words_.size() || !words_[at_].starts_with(name + "=")) return false;
    into = Number(std::stoll(words_[at_++].substr(name.size() + 1)));
    return true;
  }
  bool at_end() const {
    if (at_ == words_.size()) return true;
    const std::string& word = words_[at_];
    return word == ";" || word == "else" || word == "end";
  }

  PutRequest put() {
    PutRequest put{.key = unescaped(take()), .value = unescaped(take())};
    while (!at_end()) {
      if (take("prev")) {
        put.prev_kv = true;
      } else if (take("ignore_value")) {
        put.ignore_value = true;
      } else if (take("ignore_lease")) {
        put.ignore_lease = true;
      } else if (!take_number("lease", put.lease)) {
        throw std::invalid_argument("unknown option " + take());
      }
    }
    return put;
  }

  RangeRequest get() {
    RangeRequest get{.keys = parse_range(take())};
    while (!at_end()) {
      int sort = 0;
      if (take("keys")) {
        get.keys_only = true;
      } else if (take("count")) {
        get.count_only = true;
      } else if (take("ascend")) {
        get.order = SortOrder::kAscend;
      } else if (take("descend")) {
        get.order = SortOrder::kDescend;
      } else if (take_number("order", sort)) {
        get.order = static_cast<SortOrder>(sort);
      } else if (words_[at_].starts_with("sort=")) {
        get.target = static_cast<SortTarget>(index_of(kSorts, take().substr(5)));
      } else if (!take_number("limit", get.limit) && !take_number("rev", get.revision) &&
                 !take_number("min_mod", get.min_mod_revision) &&
                 !take_number("max_mod", get.max_mod_revision) &&
                 !take_number("min_create", get.min_create_revision) &&
                 !take_number("max_create", get.max_create_revision)) {
        throw std::invalid_argument("unknown option " + take());
      }
    }
    return get;
  }

  DeleteRequest erase() {
    DeleteRequest erase{.keys = parse_range(take())};
    erase.prev_kv = take("prev");
    return erase;
  }

  Compare compare() {
    Compare compare;
    compare.target = static_cast<CompareTarget>(index_of(kTargets, take()));
    compare.keys = parse_range(take());
    compare.relation = static_cast<Relation>(index_of(kRelations, take()));
    const std::string operand = take();
    if (compare.target == CompareTarget::kValue) {
      compare.value = unescaped(operand);
    } else {
      compare.number = std::stoll(operand);
    }
    return compare;
  }

  TxnRequest txn() {
    TxnRequest txn;
    if (take("if")) {
      do txn.compares.push_back(compare());
      while (take("and"));
    }
    for (auto* branch : {&txn.success, &txn.failure}) {
      if (!take(branch == &txn.success ? "then" : "else")) continue;
      do branch->push_back(operation());
      while (take(";"));
    }
    take("end");
    return txn;
  }

  std::vector<std::string> words_;
  std::size_t at_ = 0;
};

// " limit=3", or nothing for 0.
std::string option(const char* name, std::int64_t number) {
  return number == 0 ? "" : std::string(" ") + name + "=" + std::to_string(number);
}
std::string option(const char* name, bool set) { return set ? std::string(" ") + name : ""; }

std::string text_of(const RangeRequest& get) {
  std::string text = "get " + text_of(get.keys) + option("limit", get.limit) +
                     option("rev", get.revision) + option("keys", get.keys_only) +
                     option("count", get.count_only);
  if (get.target != SortTarget::kKey) {
    text += " sort=" + std::string(kSorts.at(static_cast<std::size_t>(get.target)));
  }
  return text + option("ascend", get.order == SortOrder::kAscend) +
         option("descend", get.order == SortOrder::kDescend) +
         option("min_mod", get.min_mod_revision) + option("max_mod", get.max_mod_revision) +
         option("min_create", get.min_create_revision) +
         option("max_create", get.max_create_revision);
}

std::string text_of(const PutRequest& put) {
  return "put " + escaped(put.key) + " " + escaped(put.value) + option("prev", put.prev_kv) +
         option("ignore_value", put.ignore_value) + option("ignore_lease", put.ignore_lease) +
         option("lease", put.lease.value);
}

std::string text_of(const DeleteRequest& erase) {
  return "del " + text_of(erase.keys) + option("prev", erase.prev_kv);
}

std::string text_of(const Compare& compare) {
  const std::string operand = compare.target == CompareTarget::kValue
                                  ? escaped(compare.value)
                                  : std::to_string(compare.number);
  return std::string(kTargets.at(static_cast<std::size_t>(compare.target))) + " " +
         text_of(compare.keys) + " " +
         std::string(kRelations.at(static_cast<std::size_t>(compare.relation))) + " " + operand;
}

std::string text_of(const TxnRequest& txn) {
  std::string text = "txn";
  for (std::size_t i = 0; i < txn.compares.size(); ++i) {
    text += (i == 0 ? " if " : " and ") + text_of(txn.compares[i]);
  }
  for (const auto* branch : {&txn.success, &txn.failure}) {
    const char* before = branch == &txn.success ? " then " : " else ";
    for (const Operation& operation : *branch) {
      text += std::exchange(before, " ; ") + testing::text_of(operation);
    }
  }
  return text + " end";
}

std::string text_of(std::monostate /*nothing*/) { return "nothing"; }

std::string at(Revision revision) { return "revision " + std::to_string(revision.value); }

std::string lines_of(const std::vector<KeyValue>& kvs) {
  std::string text;
  for (const KeyValue& kv : kvs) text += testing::text_of(kv);
  return text;
}

std::string text_of(const RangeResponse& response) {
  return lines_of(response.kvs) + at(response.revision) + ", " + std::to_string(response.count) +
         " in the range" + (response.more ? ", more" : "") + "\n";
}

std::string text_of(const PutResponse& response) {
  return (response.prev_kv ? "before: " + testing::text_of(*response.prev_kv) : "") +
         at(response.revision) + "\n";
}

std::string text_of(const DeleteResponse& response) {
  return lines_of(response.prev_kvs) + at(response.revision) + ", deleted " +
         std::to_string(response.deleted) + "\n";
}

std::string text_of(const TxnResponse& response) {
  std::string text = response.succeeded ? "then\n" : "else\n";
  for (const OperationResponse& one : response.responses) {
    std::istringstream lines(testing::text_of(one));
    for (std::string line; std::getline(lines, line);) text += "  " + line + "\n";
  }
  return response.revision ? text + at(response.revision) + "\n" : text;
}

}  // namespace

Operation parse(const std::string& text) { return Parser(text).operation(); }

std::string text_of(const Operation& operation) {
  return std::visit([](const auto& request) { return text_of(request); }, operation.request);
}

std::string text_of(const OperationResponse& response) {
  return std::visit([](const auto& one) { return text_of(one); }, response.response);
}

std::string text_of(const KeyValue& kv) {
  return escaped(kv.key) + " = " + escaped(kv.value) + "  (created " +
         std::to_string(kv.create_revision.value) + ", modified " +
         std::to_string(kv.mod_revision.value) + ", version " + std::to_string(kv.version) +
         (kv.lease ? ", lease " + std::to_string(kv.lease.value) : "") + ")\n";
}

std::string text_of(Revision revision) { return at(revision) + "\n"; }

std::string text_of(Refusal refusal) {
  const RefusalStatus status = status_of(refusal);
  return std::string(status.message) + " (code " + std::to_string(status.grpc_code) + ")\n";
}

}  // namespace plumbline::mvcc::testing
