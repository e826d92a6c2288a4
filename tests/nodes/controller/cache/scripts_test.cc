// Each testdata/*.txt shows what a client of the controller sees (R-plum-30, R-plum-32, R-plum-33,
// R-plum-39, R-plum-48).
#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "nodes/controller/cache/cache.h"
#include "tests/support/scripts.h"

namespace plumbline::cache::testing {
namespace {

std::string text_of(const Change& change) {
  return " " + change.key + (change.value ? "=" + change.value->text : " absent") + "@" +
         std::to_string(change.revision.value);
}

template <class Changes = std::vector<Change>>
std::string text_of(const std::string& verb, const Changes& changes) {
  std::string text = verb;
  for (const Change& change : changes) text += text_of(change);
  return text + "\n";
}

// The commands:
//   state              the whole state follows
//   a=1@5              the stream delivers a change, or with `-a@5` a delete
//   complete 5         all up to this revision has arrived
//   interrupt
//   wrote a=1@5        this client's own change, or with `-a@5` its delete
//   read a
//   all
class Script {
 public:
  std::string run(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::string rest;
    words >> verb >> rest;
    if (verb == "state") {
      cache_.begin_state();
    } else if (verb == "complete") {
      return text_of("announced", cache_.complete(Revision(std::stoull(rest))));
    } else if (verb == "interrupt") {
      cache_.interrupt();
    } else if (verb == "wrote") {
      cache_.wrote(change_of(rest));
    } else if (verb == "read") {
      return text_of("read", {cache_.view().read(rest)});
    } else if (verb == "all") {
      return text_of("all", cache_.view().read_all());
    } else {
      cache_.receive(change_of(verb));
    }
    return "";
  }

 private:
  static Change change_of(const std::string& text) {
    const std::size_t at = text.find('@');
    const Revision revision(std::stoull(text.substr(at + 1)));
    if (text.starts_with('-')) return {text.substr(1, at - 1), std::nullopt, revision};
    const std::size_t equals = text.find('=');
    return {text.substr(0, equals), Value{text.substr(equals + 1, at - equals - 1), "string"},
            revision};
  }

  Cache cache_;
};

PLUMB_SCRIPT_SUITE(CacheScript);

TEST_P(CacheScript, ShowsWhatIsWritten) { plumbline::testing::expect_script<Script>(GetParam()); }

}  // namespace
}  // namespace plumbline::cache::testing
