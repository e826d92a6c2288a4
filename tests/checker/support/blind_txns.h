#pragma once

#include <cstdint>

#include "checker/history/history.h"
#include "tests/checker/support/random_history.h"

namespace plumbline::checker {

// How a file lists transactions. Shuffling also destroys the order within each client.
enum class Listing : std::uint8_t { kSerial, kByClient, kShuffled };

struct BlindShape {
  int transactions = 10'000;
  int steps = 15;
  int keys = 1'000;
  int read_percent = 50;
  Listing listing = Listing::kSerial;
  bool unmixed = false;  // Each transaction only reads or only writes.
  bool skewed = false;   // A few keys get most steps.
  int snapshot_age = 0;  // Up to this number of commits lie between a start and its commit.
  int clients = 25;
};

// Transactions of reads and blind writes of unique values, whose times are all 0. They are
// serializable, or with a snapshot age, snapshot-isolated. Values do not reveal their order.
History blind_txns(const BlindShape& shape, Dice& dice);

// Adds one read, so that there is a cycle that shows only when blind writes are ordered: a
// transaction returns a value although it has read from a later writer of the key, which in turn
// has read from the value's writer. Returns false if there are no such transactions.
bool plant_missed_write(History& history);

}  // namespace plumbline::checker
