// Unit tests with one race each: races KIND wrong|right. With `right`, the test is correct.
// A comment with the name of a kind marks each line that takes part in its race.

#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <map>
#include <mutex>
#include <semaphore>
#include <string>
#include <thread>

namespace {

constexpr int kRounds = 5;
bool is_right = false;

void in_parallel(const std::function<void()>& one, const std::function<void()>& other) {
  const std::jthread first(one);
  const std::jthread second(other);
}

bool lost_update() {
  int counter = 0;
  std::mutex mutex;
  const auto count = [&] {
    for (int i = 0; i < kRounds; ++i) {
      std::unique_lock lock(mutex, std::defer_lock);
      if (is_right) lock.lock();
      ++counter;  // lost_update
    }
  };
  in_parallel(count, count);
  return counter == 2 * kRounds;
}

struct Account {
  std::mutex mutex;
  int balance = 100;

  bool has(int amount) {
    const std::scoped_lock lock(mutex);  // check_then_act
    return balance >= amount;            // check_then_act
  }
  void withdraw(int amount) {
    const std::scoped_lock lock(mutex);                     // check_then_act
    if (!is_right || balance >= amount) balance -= amount;  // check_then_act
  }
};

bool check_then_act() {
  Account account;
  const auto pay = [&] {
    if (account.has(70)) account.withdraw(70);  // check_then_act
  };
  in_parallel(pay, pay);
  return account.balance == 30;
}

void transfer(Account& from, Account& to) {
  const bool swaps = is_right && &to < &from;
  const std::scoped_lock first(swaps ? to.mutex : from.mutex);   // opposite_orders
  const std::scoped_lock second(swaps ? from.mutex : to.mutex);  // opposite_orders
  from.balance -= 10;
  to.balance += 10;
}

bool opposite_orders() {
  Account one;
  Account other;
  in_parallel([&] { transfer(one, other); }, [&] { transfer(other, one); });
  return one.balance == other.balance;
}

bool atomics() {
  std::atomic<bool> is_taken = false;
  std::atomic<int> owners = 0;
  const auto claim = [&] {
    if (is_right ? is_taken.exchange(true) : is_taken.load()) return;  // atomics
    is_taken.store(true);                                              // atomics
    ++owners;
  };
  in_parallel(claim, claim);
  return owners == 1;
}

bool lost_wakeup() {
  std::mutex mutex;
  std::condition_variable changed;
  std::atomic<bool> is_ready = false;
  const auto wait = [&] {
    std::unique_lock lock(mutex);
    while (!is_ready) changed.wait(lock);  // lost_wakeup
  };
  const auto announce = [&] {
    std::unique_lock lock(mutex, std::defer_lock);
    if (is_right) lock.lock();
    is_ready = true;       // lost_wakeup
    changed.notify_one();  // lost_wakeup
  };
  in_parallel(wait, announce);
  return true;
}

// The caller looks for the line.
bool early_exit() {
  static std::binary_semaphore done(0);
  std::thread saver([] {
    done.release();      // early_exit
    std::puts("saved");  // early_exit
  });
  done.acquire();
  if (is_right) {
    saver.join();
  } else {
    saver.detach();
  }
  return true;
}

}  // namespace

int main(int count, char** words) {
  const std::map<std::string, bool (*)()> tests = {
      {"lost_update", lost_update},         {"check_then_act", check_then_act},
      {"opposite_orders", opposite_orders}, {"atomics", atomics},
      {"lost_wakeup", lost_wakeup},         {"early_exit", early_exit}};
  if (count != 3) return 2;
  is_right = std::string(words[2]) == "right";
  return tests.at(words[1])() ? 0 : 1;
}
