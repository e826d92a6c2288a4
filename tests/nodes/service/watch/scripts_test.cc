// Each testdata/*.txt shows what clients get for their watches (R-etcd-9, R-etcd-15, R-etcd-16,
// R-etcd-17).
#include <gtest/gtest.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "nodes/service/watch/watches.h"
#include "tests/nodes/service/watch/store.h"
#include "tests/support/scripts.h"

namespace plumbline::watch::testing {
namespace {

std::string text_of(Response::Refusal refusal) {
  switch (refusal) {
    case Response::Refusal::kNone: return "";
    case Response::Refusal::kEmptyRange: return " empty range";
    case Response::Refusal::kDuplicateId: return " duplicate id";
    case Response::Refusal::kTooManyWatchers: return " too many watchers";
    case Response::Refusal::kNotPermitted: return "not permitted";
    case Response::Refusal::kNegativeStart: return " negative start";
  }
  return "?";
}

std::string text_of(const Response& response) {
  static const std::map<Response::Kind, std::string> kNames = {
      {Response::Kind::kCreated, "created"},   {Response::Kind::kRefused, "refused"},
      {Response::Kind::kCanceled, "canceled"}, {Response::Kind::kCompacted, "compacted"},
      {Response::Kind::kProgress, "progress"}, {Response::Kind::kEvents, "events"}};
  std::string text =
      response.watcher ? "watcher " + std::to_string(response.watcher->value) : "all";
  text += " " + kNames.at(response.kind) + text_of(response.refusal);
  if (response.compacted) text += " up to " + std::to_string(response.compacted.value);
  for (const Event& event : response.events) {
    text += event.deleted ? " -" : " ";
    text += Bytes(event.key.view()) + "@" + std::to_string(event.revision.value);
    if (!event.previous.empty()) text += "(" + Bytes(event.previous.view()) + ")";
  }
  if (response.is_fragment) text += " ...";
  return text + ", revision " + std::to_string(response.revision.value) + "\n";
}

// The commands; a stream is a number from 1:
//   open
//   change a b -c      puts a and b, and deletes c, in one revision
//   unseen a           the same, but the events are only in the history
//   compact 5
//   watch 1 a..c from=5 id=7 split progress prev no_puts no_deletes      a.. is all from a
//   cancel 1 7
//   ask_progress 1
//   report_progress
//   next 1             all that the stream has to do now, or with `once` one step
//   woken              streams that have something to do
class Script {
 public:
  std::string run(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    std::vector<std::string> rest;
    for (std::string word; words >> word;) rest.push_back(word);
    if (verb == "change") {
      watches_.changed(store_.change(rest));
    } else if (verb == "unseen") {
      store_.change(rest);
      watches_.changed_up_to(store_.revision);
    } else if (verb == "compact") {
      store_.compacted = Revision(std::stoull(rest[0]));
      watches_.compacted(store_.compacted);
    } else if (verb == "open") {
      watches_.open();
    } else if (verb == "watch") {
      watches_.create(stream(rest[0]), request(rest));
    } else if (verb == "cancel") {
      watches_.cancel(stream(rest[0]), WatcherId(std::stoll(rest[1])));
    } else if (verb == "ask_progress") {
      watches_.request_progress(stream(rest[0]));
    } else if (verb == "report_progress") {
      watches_.report_progress();
    } else if (verb == "next") {
      return next(stream(rest[0]), rest.size() > 1);
    } else if (verb == "woken") {
      std::string text = "streams";
      for (const StreamId id : watches_.woken()) text += " " + std::to_string(id.value);
      return text + "\n";
    } else {
      return "unknown command " + verb + "\n";
    }
    return "";
  }

 private:
  static StreamId stream(const std::string& word) { return StreamId(std::stoull(word)); }

  static Request request(const std::vector<std::string>& words) {
    Request request;
    KeyRange& keys = request.selection.keys;
    const std::size_t dots = words[1].find("..");
    keys.key = words[1].substr(0, dots);
    if (dots != std::string::npos) keys.end = words[1].substr(dots + 2);
    if (dots != std::string::npos && keys.end.empty()) keys.end = Bytes(1, '\0');
    for (const std::string& word : words) {
      if (word.starts_with("from=")) request.from = Revision(std::stoull(word.substr(5)));
      if (word.starts_with("id=")) request.id = WatcherId(std::stoll(word.substr(3)));
      if (word == "split") request.splits_revisions = true;
      if (word == "progress") request.progress = true;
      if (word == "prev") request.selection.previous = true;
      if (word == "no_puts") request.selection.puts = false;
      if (word == "no_deletes") request.selection.deletes = false;
    }
    return request;
  }

  std::string next(StreamId id, bool once) {
    std::string text;
    for (;;) {
      const Watches::Next next = watches_.next(id);
      if (next.index() == 0) return text + "nothing\n";
      if (const auto* response = std::get_if<Response>(&next)) {
        text += text_of(*response);
      } else {
        const auto& reading = std::get<Reading>(next);
        text += "history from " + std::to_string(reading.from.revision.value) + " to " +
                std::to_string(reading.until.value) + "\n";
        const auto found = watches_.finish(id, store_.read(reading));
        if (found) text += text_of(*found);
      }
      if (once) return text;
    }
  }

  static constexpr std::size_t kEventBytes = 134;  // of key, value and previous value

  Store store_;
  Watches watches_{
      {.shared_bytes = 4 * kEventBytes, .response_bytes = 2 * kEventBytes, .stream_bytes = 300},
      Revision(1)};
};

PLUMB_SCRIPT_SUITE(WatchScript);

TEST_P(WatchScript, AnswersAsWritten) { plumbline::testing::expect_script<Script>(GetParam()); }

}  // namespace
}  // namespace plumbline::watch::testing
