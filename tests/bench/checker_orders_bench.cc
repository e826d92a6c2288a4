// What the search for an order of versions costs, in processor seconds: 10,000 transactions of 15
// reads or blind writes, without times. Arguments choose rows by a part of their name. The program
// exits with status 1 if a verdict is wrong.

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <string>
#include <utility>
#include <vector>

#include "checker/txn/txn.h"
#include "tests/checker/support/blind_txns.h"

namespace plumbline::checker {
namespace {

bool judge(const History& history, const char* level, Verdict expected) {
  const std::clock_t begin = std::clock();
  const Report report = check_transactions(history, {.level = level})[0];
  std::printf("%-7s %5.2f s", std::string(name_of(report.verdict)).c_str(),
              static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC);
  if (!report.witness.empty()) std::printf(", witness of %zu", report.witness.size());
  return report.verdict == expected || report.verdict == Verdict::kUnknown;
}

bool measure(const std::string& name, const BlindShape& shape) {
  const char* level = shape.snapshot_age > 0 ? "snapshot-isolation" : "serializable";
  Dice dice(1);
  History history = blind_txns(shape, dice);
  std::printf("%-32s", name.c_str());
  bool right = judge(history, level, Verdict::kValid);
  if (plant_missed_write(history)) {
    std::printf("   with a cycle: ");
    right = judge(history, level, Verdict::kInvalid) && right;
  }
  std::printf("\n");
  return right;
}

int run(const std::vector<std::string>& filters) {
  const std::vector<std::pair<std::string, BlindShape>> shapes = {
      {"plain", {}},
      {"10 keys", {.keys = 10}},
      {"10,000 keys", {.keys = 10'000}},
      {"90% reads", {.read_percent = 90}},
      {"90% writes", {.read_percent = 10}},
      {"sparse writes", {.keys = 10'000, .read_percent = 10}},
      {"unmixed", {.unmixed = true}},
      {"skewed", {.skewed = true}},
      {"snapshots", {.snapshot_age = 10}}};
  const std::vector<std::pair<std::string, Listing>> listings = {{"serial", Listing::kSerial},
                                                                 {"by client", Listing::kByClient},
                                                                 {"shuffled", Listing::kShuffled}};
  bool right = true;
  for (auto [what, shape] : shapes) {
    for (const auto& [how, listing] : listings) {
      const std::string name = what + ", " + how;
      const auto fits = [&](const std::string& part) {
        return name.find(part) != std::string::npos;
      };
      shape.listing = listing;
      if (filters.empty() || std::ranges::any_of(filters, fits))
        right = measure(name, shape) && right;
    }
  }
  return right ? 0 : 1;
}

}  // namespace
}  // namespace plumbline::checker

int main(int argc, char** argv) { return plumbline::checker::run({argv + 1, argv + argc}); }
