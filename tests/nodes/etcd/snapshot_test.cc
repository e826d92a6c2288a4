// The parts of nodes/etcd/snapshot. tests/programs/etcd/move_test.py has real etcd at the other
// end.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/snapshot/bolt_writer.h"
#include "nodes/etcd/snapshot/import.h"
#include "nodes/etcd/snapshot/schema.h"
#include "nodes/etcd/snapshot/sorter.h"
#include "tests/nodes/etcd/maintained_store.h"

namespace plumbline::etcd {
namespace {

using Bucket = std::map<Bytes, Bytes>;
using Buckets = std::map<Bytes, Bucket>;

// With small nodes, so that the trees are deep.
Bytes bolt_file_of(const Buckets& buckets) {
  bolt::Writer writer(100);
  for (const auto& [name, records] : buckets) {
    for (const auto& [key, value] : records) writer.add(key, value);
    writer.end_bucket(name);
  }
  const Bytes head = writer.finish("note");
  return head + writer.take_pages();
}

// Calls `visit` with the offset and the header of each branch.
void for_each_branch(const Bytes& file, const auto& visit) {
  for (std::size_t at = 0; at < file.size();) {
    const auto header = number_at<bolt::PageHeader>(file, at);
    if (header.kind == bolt::PageKind::kBranch) visit(at, header);
    at += std::size_t{header.further_pages + 1} * bolt::Writer::kPageBytes;
  }
}

RC_GTEST_PROP(BoltFile, HasWhatWasWrittenAndNoBranchWithOneChild, ()) {
  Buckets buckets{{"a", {}}, {"b", {}}};
  for (auto& [name, records] : buckets) {
    for (const Bytes& key : *rc::gen::arbitrary<std::vector<Bytes>>())
      records[key + 'k'] = noise(*rc::gen::element<std::size_t>(0, 10, 10, 9000), key.size());
  }
  const Bytes bytes = bolt_file_of(buckets);
  for_each_branch(bytes, [](std::size_t, bolt::PageHeader page) { RC_ASSERT(page.elements >= 2); });
  const auto file = machine::copied(bytes);
  const bolt::Reader reader = *bolt::Reader::open(*file);
  RC_ASSERT(reader.note().starts_with("note"));
  for (const auto& [name, records] : buckets) {
    Bucket found;
    const Status read = reader.for_each(name, [&](BytesView key, BytesView value) {
      found.emplace(key, value);
      return Status();
    });
    RC_ASSERT(read.ok() && found == records);
  }
}

struct EtcdFile {
  static Bytes at(std::uint64_t revision) {
    return etcd_file::encode_position({Revision(revision)});
  }

  void put(std::int64_t revision, const Bytes& key) {
    pb::KeyValue kv;
    kv.set_key(key);
    kv.set_create_revision(revision);
    kv.set_mod_revision(revision);
    kv.set_version(1);
    buckets["key"][at(revision)] = kv.SerializeAsString();
  }
  void erase(std::uint64_t revision, const Bytes& key) {
    pb::KeyValue kv;
    kv.set_key(key);
    buckets["key"][at(revision) + 't'] = kv.SerializeAsString();
  }

  Buckets buckets{{"key", {}}, {"meta", {}}};
};

// Returns the error, or the revisions and the number of keys and versions.
std::string describe_import(const Bytes& bytes) {
  const auto file = machine::copied(bytes);
  mvcc::MemoryBackend records;
  const Result<bolt::Reader> reader = bolt::Reader::open(*file);
  const auto done =
      reader ? import_records(*reader, records, "key", [] { return Status(); }) : reader.error();
  if (!done) return done.error().detail;
  int versions = 0;
  const auto at = records.cursor();
  for (at->seek(mvcc::kVersionRecords); at->valid(); at->next()) ++versions;
  const mvcc::Store store(records);
  return std::to_string(store.compacted()) + " to " + std::to_string(store.revision().value) +
         ", " + std::to_string(mvcc::KeyCounts(records).count({"a", "z"})) + " keys, " +
         std::to_string(versions) + " versions";
}

TEST(Import, FinishesACompactionThatEtcdHasBegun) {
  EtcdFile file;
  file.put(3, "a");
  file.put(5, "b");
  file.put(6, "a");
  file.erase(7, "b");
  file.put(8, "c");
  file.erase(9, "c");
  file.buckets["meta"] = {{"finishedCompactRev", EtcdFile::at(2)},
                          {"scheduledCompactRev", EtcdFile::at(8)}};
  EXPECT_EQ(describe_import(bolt_file_of(file.buckets)), "8 to 9, 1 keys, 3 versions");
  // As after `etcdutl snapshot restore --bump-revision 1000 --mark-compacted`.
  file.buckets["key"][EtcdFile::at(1009)] = "";
  file.buckets["meta"]["scheduledCompactRev"] = EtcdFile::at(1009);
  EXPECT_EQ(describe_import(bolt_file_of(file.buckets)), "1009 to 1009, 1 keys, 1 versions");
}

TEST(Import, CountsTheKeysOfManySegments) {
  EtcdFile file;
  for (int i = 0; i < 3000; ++i) file.put(2 + i, "k" + std::to_string(i));
  EXPECT_EQ(describe_import(bolt_file_of(file.buckets)), "-1 to 3001, 3000 keys, 3000 versions");
}

TEST(Import, TakesStorageVersionsUpTo37) {
  EtcdFile file;
  for (const std::string version : {"", "3.6.0", "3.7.0", "3.8.0", "3.60.0"}) {
    file.buckets["meta"] = {
        {"storageVersion", version}, {"term", big_endian(2)}, {"confState", "{}"}};
    EXPECT_EQ(describe_import(bolt_file_of(file.buckets)).starts_with("its storage version"),
              version == "3.8.0" || version == "3.60.0");
  }
}

TEST(Import, RefusesCyclesGapsAndFilesOfOtherPrograms) {
  EtcdFile file;
  for (int revision = 2; revision < 40; ++revision) file.put(revision, "k");
  const auto expect_refusal = [](const Bytes& bytes, const std::string& reason) {
    const std::string result = describe_import(bytes);
    EXPECT_NE(result.find(reason), std::string::npos) << result;
  };
  const Bytes whole = bolt_file_of(file.buckets);
  int branches = 0;
  for_each_branch(whole, [&](std::size_t at, bolt::PageHeader page) {
    ++branches;
    for (std::size_t i = 0; i < page.elements; ++i) {
      Bytes cyclic = whole;
      store(&cyclic[at + sizeof page + i * bolt::kElementBytes + 8], page.number);
      expect_refusal(cyclic, i == 0 ? "is in a cycle" : "is damaged");
    }
    Bytes shorter = whole;
    --page.elements;
    store(&shorter[at], page);
    expect_refusal(shorter, "misplaced element");
  });
  EXPECT_GT(branches, 5);
  expect_refusal(whole.substr(0, whole.size() - 4096), "it ends after");
  file.buckets["key"].erase(EtcdFile::at(20));
  expect_refusal(bolt_file_of(file.buckets), "follows a gap");
  expect_refusal(bolt_file_of({{"logs", {}}}), "without etcd's buckets");
}

TEST(Sorter, SortsMoreThanItsMemoryAndLeavesNoFile) {
  const auto check = [](World& world, const replica::ReplicaOptions&) {
    Sorter sorter(world.disk, "sorting", 50'000);
    std::vector<Bytes> items;
    for (std::size_t i = 0; i < 5000; ++i)
      ASSERT_TRUE(sorter.add(items.emplace_back(noise(i % 100, i))).ok());
    EXPECT_FALSE(world.disk.open(Yield::never(), "sorting", OpenMode::kRead).ok());
    std::ranges::sort(items);
    for (int pass = 0; pass < 2; ++pass) {
      ASSERT_TRUE(sorter.rewind().ok());
      std::vector<Bytes> found;
      while (sorter.has_next()) found.push_back(*sorter.next());
      EXPECT_EQ(found, items);
    }
  };
  const MaintainedStore store({}, check, 1);
}

}  // namespace
}  // namespace plumbline::etcd
