#include "nodes/storage/image_list.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

// The bytes of an image, possibly changed.
class Copy final : public machine::Snapshot {
 public:
  explicit Copy(Bytes content) : content_(std::move(content)) {}
  std::uint64_t bytes() const override { return content_.size(); }
  Result<Bytes> read(Yield&, std::uint64_t offset, std::size_t most) override {
    return content_.substr(offset, std::min<std::size_t>(most, 1'000));
  }

 private:
  Bytes content_;
};

Bytes content_of(Yield& yield, machine::Snapshot& image) {
  Bytes all;
  while (all.size() < image.bytes()) {
    const auto piece = image.read(yield, all.size(), 4'096);
    if (!expect_ok(piece)) return all;
    all += *piece;
  }
  return all;
}

void commit_all(Engine& engine, std::uint64_t from, std::uint64_t to) {
  for (std::uint64_t number = from; number <= to; ++number) {
    expect_ok(workload::commit(engine, number));
  }
}

TEST(Image, HoldsTheStateOfItsMomentWhileTheEngineGoesOn) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    commit_all(**engine, 1, 200);
    const auto image = (*engine)->checkpoint(yield);
    if (!expect_ok(image)) return;
    commit_all(**engine, 201, 600);
    expect_ok((*engine)->flush(yield));

    const auto loaded = Engine::load(yield, world, "other", **image, kSmall);
    if (!expect_ok(loaded)) return;
    expect_eq(workload::read_all(**loaded), workload::content_after(200));
    expect_eq(workload::read_all(**engine), workload::content_after(600));
    commit_all(**loaded, 201, 300);
    expect_eq(workload::read_all(**loaded), workload::content_after(300));
  }));
}

// What an engine that is opened in "kv" holds, and the number of folders there.
std::pair<Content, std::size_t> found_in_kv(OneEngine& one) {
  std::pair<Content, std::size_t> found;
  one.simulation.power_loss(kNode);
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    found = {workload::read_all(**engine), world.disk.list(yield, "kv")->size()};
  }));
  return found;
}

TEST(Image, LacksTheCommitsAfterItWasFixed) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
    commit_all(*engine, 1, 3);
    const auto image = engine->checkpoint(yield, [&] { commit_all(*engine, 4, 15); });
    if (!expect_ok(image)) return;
    const auto loaded = Engine::load(yield, world, "other", **image, kSmall);
    if (expect_ok(loaded)) expect_eq(workload::read_all(**loaded), workload::content_after(3));
    expect_ok(engine->flush(yield));
  }));
  one.simulation.power_loss(kNode);
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (expect_ok(engine)) expect_eq(workload::read_all(**engine), workload::content_after(15));
  }));
}

TEST(Image, ReplacesTheStateInItsFolderWhenItTakesOver) {
  OneEngine one;
  const auto load = [&](bool take_over) {
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      auto source = Engine::open(yield, world, "source", kSmall);
      auto old = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(source) || !expect_ok(old)) return;
      commit_all(**source, 1, 100);
      commit_all(**old, 1, 7);
      expect_ok((*old)->flush(yield));
      const auto image = (*source)->checkpoint(yield);
      if (!expect_ok(image)) return;
      const auto loaded = Engine::load(yield, world, "kv", **image, kSmall);
      if (!expect_ok(loaded)) return;
      if (take_over) expect_ok((*loaded)->take_over(yield));
      expect_eq(workload::number_of(workload::read_all(**old)), std::uint64_t{7});
      expect_eq(workload::number_of(workload::read_all(**loaded)), std::uint64_t{100});
    }));
    return found_in_kv(one);
  };
  EXPECT_EQ(load(false), std::pair(workload::content_after(7), std::size_t{1}));
  EXPECT_EQ(load(true), std::pair(workload::content_after(100), std::size_t{1}));
}

TEST(Image, LeavesNoFilesOfAStateThatIsNotUsed) {
  OneEngine one;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    auto old = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(old)) return;
    commit_all(**old, 1, 7);
    auto image = (*old)->checkpoint(yield);
    auto loaded = Engine::load(yield, world, "kv", **image, kSmall);
    if (!expect_ok(image) || !expect_ok(loaded)) return;
    image->reset();
    loaded->reset();
    while (world.disk.list(yield, "kv")->size() != 1) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    }
    expect_ok((*old)->flush(yield));
  }));
  EXPECT_EQ(found_in_kv(one).first, workload::content_after(7));
}

TEST(Image, IsRefusedWhenABitOfItDiffers) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    commit_all(**engine, 1, 50);
    const auto image = (*engine)->checkpoint(yield);
    if (!expect_ok(image)) return;
    const Bytes content = content_of(yield, **image);
    for (std::size_t at = 0; at < content.size(); at += 1 + at / 30) {
      Bytes damaged = content;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << at % 8));
      Copy copy(std::move(damaged));
      const auto loaded = Engine::load(yield, world, "other", copy, kSmall);
      expect_eq(loaded.ok(), false);
      if (!loaded) expect_eq(loaded.error().code, Errc::kCorrupt);
    }
    Copy cut(content.substr(0, content.size() - 1));
    expect_eq(Engine::load(yield, world, "other", cut, kSmall).ok(), false);
    expect_eq(world.disk.list(yield, "other")->size(), std::size_t{0});
    Copy whole(content);
    expect_ok(Engine::load(yield, world, "other", whole, kSmall));
  }));
}

// A list with a valid checksum, as only an attacker or a later version would send it.
TEST(Image, NamesOnlyFilesOfAnEngine) {
  const auto accepts = [](const std::string& name) {
    return decode_list(encode_list({{name, 1, 2}, {"CURRENT", 3, 4}})).has_value();
  };
  EXPECT_TRUE(accepts("000012.sst"));
  EXPECT_TRUE(accepts("MANIFEST-000005"));
  for (const char* name : {"", ".sst", "../1.sst", "/1.sst", "1.sst/", "a.sst", "OPTIONS-000007",
                           "MANIFEST-", "MANIFEST-1/2", "LOCK"}) {
    EXPECT_FALSE(accepts(name)) << name;
  }
  EXPECT_FALSE(decode_list(encode_list({{"000012.sst", 1, 2}})).has_value())
      << "CURRENT is missing";
}

}  // namespace
}  // namespace plumbline::storage
