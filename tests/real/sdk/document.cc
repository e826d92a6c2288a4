// Programs as users of Plum's client write them, in C++17: sdk_document EXAMPLE. sdk_test.py runs
// them against real controllers.

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <nlohmann/json.hpp>
#include <plumkv/DistributedMemory.hpp>
#include <string>

// NOLINTBEGIN(bugprone-narrowing-conversions): such programs keep numbers in an int
namespace {

using namespace plum::kv;
using namespace std;
using nlohmann::json;

shared_ptr<DistributedMemory> g_dm;

// Writes or reads until a signal ends it, so that the signal interrupts a call.
void recover_from_crash(bool writes) {
  string instanceId = getenv("PLUM_INSTANCE_ID");
  auto dm = g_dm = DistributedMemory::create(instanceId);
  if (dm->exists("app.crashed")) {
    int progress = dm->getInt("task.progress", 0);
    string checkpoint = dm->get("task.checkpoint", "");
    cout << "resumes from " << checkpoint << " at " << progress << endl;
    dm->remove("app.crashed");
  } else {
    cout << "starts" << endl;
  }
  dm->putBool("app.crashed", true);
  dm->putInt("task.progress", getpid());
  dm->putString("task.checkpoint", "step_" + to_string(getpid()));
  signal(SIGTERM, [](int) {
    g_dm->remove("app.crashed");
    exit(0);
  });
  dm.reset();  // exit() destroys the client
  cout << "works" << endl;
  for (int64_t sum = 0;;) {
    sum = writes ? g_dm->increment("work") : g_dm->getInt("task.progress", sum);
  }
}

void use_types() {
  auto dm = DistributedMemory::create("my-custom-namespace");
  bool success = dm->put("status", "running");
  string status = dm->get("status", "unknown");
  bool removed = dm->remove("temp_key");
  cout << success << status << dm->exists("checkpoint") << removed << endl;

  dm->putInt("counter", 100);
  dm->putDouble("progress", 75.5);
  dm->putBool("enabled", true);
  cout << dm->getInt("counter", 0) << " " << dm->getDouble("progress", 0.0) << " "
       << dm->getBool("enabled", false) << endl;

  struct MyData {
    int id;
    double value;
    char name[32];
  };
  MyData data = {123, 3.14, "test"};
  dm->putBytes("struct.data", &data, sizeof(data));
  auto bytes = dm->getBytes("struct.data");
  if (bytes.size() == sizeof(MyData)) {
    MyData* restored = reinterpret_cast<MyData*>(bytes.data());
    cout << "ID: " << restored->id << endl;
  }
  vector<uint8_t> buffer = {0x01, 0x02, 0xFF};
  dm->putBytes("raw.data", buffer);
  cout << (dm->getBytes("raw.data") == buffer) << endl;
}

void use_batch() {
  auto dm = DistributedMemory::create("batch");
  map<string, string> data = {{"k1", "v1"}, {"k2", "v2"}};
  dm->putBatch(data);
  auto all = dm->getAll();
  for (const auto& [key, value] : all) cout << key << " = " << value << endl;
  cout << dm->refresh() << endl;
}

void use_extensions() {
  auto dm = DistributedMemory::create("extensions");
  dm->put("session.token", "abc123", 3600);
  dm->putWithTTL("cache.data", "value", chrono::seconds(300));
  cout << dm->get("session.token") << " " << dm->get("cache.data") << endl;

  dm->putJSON("config", R"({"host": "localhost", "port": 8080})");
  json config = dm->getJSON("config");
  dm->putArray("tasks", {"task1", "task2", "task3"});
  vector<string> tasks = dm->getArray("tasks");
  cout << config["port"] << " " << tasks.at(2) << endl;

  dm->putInt("counter", 99);
  bool success = dm->compareAndSwap("counter", "99", "100");
  int newVal = dm->increment("counter", 1);
  cout << success << " " << newVal << endl;
}

// Correct only for one process at a time.
void count_under_lock() {
  auto dm = DistributedMemory::create("job-coordination");
  if (!dm->exists("task.lock")) {
    dm->put("task.lock", "node-1");
    int count = dm->getInt("request.count", 0);
    dm->putInt("request.count", count + 1);
    dm->remove("task.lock");
  }
  cout << dm->getInt("request.count", 0) << endl;
}

void share_configuration() {
  auto dm = DistributedMemory::create("app-config");
  dm->put("log.level", "DEBUG");
  dm->putInt("worker.max", 10);
  dm->putBool("feature.enabled", true);
  auto other = DistributedMemory::create("app-config");
  cout << other->get("log.level", "INFO") << " " << other->getInt("worker.max", 0) << " "
       << other->getBool("feature.enabled", false) << " " << other->get("none", "unknown") << endl;
}

void finish_first_step() {
  auto dm = DistributedMemory::create("job-1");
  dm->put("step1.result", "42 files");
  dm->putBool("step1.done", true);
}

void begin_second_step() {
  auto dm = DistributedMemory::create("job-1");
  cout << "waits" << endl;
  while (!dm->getBool("step1.done", false)) continue;
  string result = dm->get("step1.result");
  cout << result << endl;
}

void subscribe() {
  auto dm = DistributedMemory::create("status");
  dm->subscribe([](const string& key, const string& value) {
    cout << "Key " << key << " changed to " << value << endl;
  });
  dm->watch("task.status", [](const string& oldVal, const string& newVal) {
    cout << "Status changed from " << oldVal << " to " << newVal << endl;
  });
  cout << "subscribed" << endl;
  for (;;) pause();
}

void change_status() {
  auto dm = DistributedMemory::create("status");
  dm->put("task.status", "running");
  dm->put("other", "1");
  dm->remove("task.status");
}

}  // namespace
// NOLINTEND(bugprone-narrowing-conversions)

int main(int argc, char** argv) {
  const string example = argc == 2 ? argv[1] : "";
  if (example == "recover-writing") recover_from_crash(true);
  if (example == "recover-reading") recover_from_crash(false);
  if (example == "types") use_types();
  if (example == "batch") use_batch();
  if (example == "extensions") use_extensions();
  if (example == "count") count_under_lock();
  if (example == "share") share_configuration();
  if (example == "finish") finish_first_step();
  if (example == "begin") begin_second_step();
  if (example == "subscribe") subscribe();
  if (example == "change") change_status();
}
