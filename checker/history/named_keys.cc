#include "checker/history/named_keys.h"

namespace plumbline::checker {
namespace {

bool is_single_key(const Value& end) { return end.is_nil() || end.text().empty(); }

void add_request_keys(const Value::List& request, std::vector<const Value*>& keys) {
  if (request[0].text() != "txn") {
    if (request[0].text() == "put" || is_single_key(request[2])) keys.push_back(&request[1]);
    return;
  }
  for (const Value& compare : request[1].list()) {
    const Value::List& parts = compare.list();
    if (parts.size() == 4 || is_single_key(parts[4])) keys.push_back(&parts[2]);
  }
  for (const Value& inner : request[2].list()) add_request_keys(inner.list(), keys);
  for (const Value& inner : request[3].list()) add_request_keys(inner.list(), keys);
}

}  // namespace

std::vector<const Value*> keys_in_arguments(const Operation& op) {
  std::vector<const Value*> keys;
  if (op.function == Function::kTxn) {
    keys.reserve(op.arguments.size());
    for (const Value& step : op.arguments) keys.push_back(&step.list()[1]);
  } else if (op.function == Function::kKv || op.function == Function::kWatch) {
    add_request_keys(op.arguments[0].list(), keys);
  }
  return keys;
}

}  // namespace plumbline::checker
