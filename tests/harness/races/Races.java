// The tests of races.cc in Java.

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

public class Races {
  static final int ROUNDS = 5;
  static boolean isRight;
  static int counter;
  static volatile boolean isReady;

  static void inParallel(Runnable one, Runnable other) throws InterruptedException {
    Thread first = new Thread(one);
    Thread second = new Thread(other);
    first.start();
    second.start();
    first.join();
    second.join();
  }

  static boolean lostUpdate() throws InterruptedException {
    Runnable count = () -> {
      for (int i = 0; i < ROUNDS; ++i) {
        synchronized (isRight ? Races.class : new Object()) {
          ++counter; // lost_update
        }
      }
    };
    inParallel(count, count);
    return counter == 2 * ROUNDS;
  }

  static class Account {
    final int id;
    int balance = 100;

    Account(int id) {
      this.id = id;
    }

    synchronized boolean has(int amount) {
      return balance >= amount; // check_then_act
    }

    synchronized void withdraw(int amount) {
      if (!isRight || balance >= amount) balance -= amount; // check_then_act
    }
  }

  static boolean checkThenAct() throws InterruptedException {
    Account account = new Account(1);
    Runnable pay = () -> {
      if (account.has(70)) account.withdraw(70); // check_then_act
    };
    inParallel(pay, pay);
    return account.balance == 30;
  }

  static void transfer(Account from, Account to) {
    boolean swaps = isRight && to.id < from.id;
    synchronized (swaps ? to : from) { // opposite_orders
      synchronized (swaps ? from : to) { // opposite_orders
        from.balance -= 10; // opposite_orders
        to.balance += 10;
      }
    }
  }

  static boolean oppositeOrders() throws InterruptedException {
    Account one = new Account(1);
    Account other = new Account(2);
    inParallel(() -> transfer(one, other), () -> transfer(other, one));
    return one.balance == other.balance;
  }

  static boolean atomics() throws InterruptedException {
    AtomicBoolean isTaken = new AtomicBoolean();
    AtomicInteger owners = new AtomicInteger();
    Runnable claim = () -> {
      if (isRight ? isTaken.getAndSet(true) : isTaken.get()) return; // atomics
      isTaken.set(true); // atomics
      owners.incrementAndGet();
    };
    inParallel(claim, claim);
    return owners.get() == 1;
  }

  static boolean lostWakeup() throws InterruptedException {
    Object changed = new Object();
    Runnable wait = () -> {
      if (isReady) return; // lost_wakeup
      synchronized (changed) { // lost_wakeup
        try {
          if (!isRight || !isReady) changed.wait(); // lost_wakeup
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
    };
    Runnable announce = () -> {
      synchronized (changed) { // lost_wakeup
        isReady = true; // lost_wakeup
        changed.notify(); // lost_wakeup
      }
    };
    inParallel(wait, announce);
    return true;
  }

  static boolean earlyExit() throws InterruptedException {
    CountDownLatch done = new CountDownLatch(1);
    Thread saver = new Thread(() -> {
      done.countDown(); // early_exit
      System.out.println("saved"); // early_exit
    });
    saver.setDaemon(!isRight);
    saver.start();
    done.await();
    return true;
  }

  public static void main(String[] words) throws InterruptedException {
    isRight = words[1].equals("right");
    boolean passes = switch (words[0]) {
      case "lost_update" -> lostUpdate();
      case "check_then_act" -> checkThenAct();
      case "opposite_orders" -> oppositeOrders();
      case "atomics" -> atomics();
      case "lost_wakeup" -> lostWakeup();
      case "early_exit" -> earlyExit();
      default -> throw new IllegalArgumentException(words[0]);
    };
    if (!passes) System.exit(1);
  }
}
