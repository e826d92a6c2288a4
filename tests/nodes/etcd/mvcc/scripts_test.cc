// Each testdata/*.txt shows how the store answers, which is how etcd 3.4 to 3.7 answer
// (R-etcd-1, R-etcd-2, R-etcd-3, R-etcd-7, R-etcd-13, R-etcd-14, R-etcd-18, R-etcd-19).
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/mvcc/validate.h"
#include "tests/nodes/etcd/mvcc/backends.h"
#include "tests/nodes/etcd/mvcc/text.h"
#include "tests/support/scripts.h"

namespace plumbline::mvcc::testing {
namespace {

// The commands are those of text.h, and:
//   compact 5      up to revision 5
//   grant 7 30     lease 7 for 30 s
//   revoke 7
//   leases         all leases with their keys
//   changes 5      from revision 5 on
//   records        how many records the backend holds
template <class TestedBackend>
class Script {
 public:
  std::string run(const std::string& command) {
    if (command == "records") return std::to_string(records_of(backend_).size()) + " records\n";
    if (command.starts_with("compact ")) {
      return text_of(store_.compact(std::stoll(command.substr(8))));
    }
    if (command == "leases") return leases();
    if (command.starts_with("grant ")) {
      const std::size_t space = command.find(' ', 6);
      return text_of(store_.grant(LeaseId(std::stoll(command.substr(6, space - 6))),
                                  std::stoll(command.substr(space))));
    }
    if (command.starts_with("revoke ")) {
      return text_of(store_.revoke(LeaseId(std::stoll(command.substr(7)))));
    }
    if (command.starts_with("changes ")) return changes(Revision(std::stoull(command.substr(8))));
    const Operation operation = parse(command);
    if (const auto refusal = validate(operation)) return text_of(*refusal);
    return text_of(store_.apply(operation));
  }

 private:
  std::string leases() const {
    std::string text;
    for (const auto& [lease, ttl] : store_.leases()) {
      text += "lease " + std::to_string(lease.value) + ", " + std::to_string(ttl) + " s:";
      for (const Bytes& key : store_.keys_of(lease)) text += " " + key;
      text += "\n";
    }
    return text;
  }

  std::string changes(Revision from) const {
    std::string text;
    for (ChangeScan scan(backend_, {from}); scan.next();) {
      const KeyValue kv = scan.key_value();
      text += text_of(kv);
      if (const auto before = scan.before(kv, store_.compacted())) {
        text += "  before: " + text_of(*before);
      }
    }
    return text;
  }

  TestedBackend backend_;
  Store store_{backend_};
};

PLUMB_SCRIPT_SUITE(MvccScript);

using plumbline::testing::expect_script;

TEST_P(MvccScript, AnswersAsWritten) { expect_script<Script<MemoryBackend>>(GetParam()); }

TEST_P(MvccScript, AnswersAlikeOnAStorageEngine) { expect_script<Script<DiskBackend>>(GetParam()); }

}  // namespace
}  // namespace plumbline::mvcc::testing
