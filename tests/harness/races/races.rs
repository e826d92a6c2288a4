// The tests of races.cc in Rust.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::{Condvar, Mutex, mpsc};
use std::{env, thread};

const ROUNDS: u32 = 5;

fn in_parallel(one: impl FnOnce() + Send, other: impl FnOnce() + Send) {
    thread::scope(|scope| {
        scope.spawn(one);
        scope.spawn(other);
    });
}

fn lost_update(is_right: bool) {
    static mut COUNTER: u32 = 0;
    let mutex = Mutex::new(());
    let count = || {
        for _ in 0..ROUNDS {
            let _lock = is_right.then(|| mutex.lock());
            unsafe { COUNTER += 1 }; // lost_update
        }
    };
    in_parallel(count, count);
    assert_eq!(unsafe { COUNTER }, 2 * ROUNDS);
}

fn check_then_act(is_right: bool) {
    let account = Mutex::new(100);
    let pay = || {
        let has_enough = *account.lock().unwrap() >= 70; // check_then_act
        if has_enough {
            let mut balance = account.lock().unwrap(); // check_then_act
            if !is_right || *balance >= 70 {
                *balance -= 70; // check_then_act
            }
        }
    };
    in_parallel(pay, pay);
    assert_eq!(*account.lock().unwrap(), 30);
}

fn opposite_orders(is_right: bool) {
    let accounts = [Mutex::new(100), Mutex::new(100)];
    let transfer = |from: usize, to: usize| {
        let swaps = is_right && to < from;
        let (from, to, amount) = if swaps { (to, from, -10) } else { (from, to, 10) };
        let mut first = accounts[from].lock().unwrap(); // opposite_orders
        let mut second = accounts[to].lock().unwrap(); // opposite_orders
        *first -= amount;
        *second += amount;
    };
    in_parallel(|| transfer(0, 1), || transfer(1, 0));
    assert_eq!(*accounts[0].lock().unwrap(), 100);
}

fn atomics(is_right: bool) {
    let is_taken = AtomicBool::new(false);
    let owners = AtomicU32::new(0);
    let claim = || {
        let was_taken = match is_right {
            true => is_taken.swap(true, SeqCst),
            false => is_taken.load(SeqCst), // atomics
        };
        if !was_taken {
            is_taken.store(true, SeqCst); // atomics
            owners.fetch_add(1, SeqCst);
        }
    };
    in_parallel(claim, claim);
    assert_eq!(owners.load(SeqCst), 1);
}

fn lost_wakeup(is_right: bool) {
    let (mutex, changed, is_ready) = (Mutex::new(()), Condvar::new(), AtomicBool::new(false));
    let wait = || {
        let mut lock = mutex.lock().unwrap();
        while !is_ready.load(SeqCst) {
            lock = changed.wait(lock).unwrap(); // lost_wakeup
        }
    };
    let announce = || {
        let _lock = is_right.then(|| mutex.lock());
        is_ready.store(true, SeqCst); // lost_wakeup
        changed.notify_one(); // lost_wakeup
    };
    in_parallel(wait, announce);
}

fn early_exit(is_right: bool) {
    let (sender, done) = mpsc::channel();
    let saver = thread::spawn(move || {
        sender.send(()).unwrap(); // early_exit
        println!("saved"); // early_exit
    });
    done.recv().unwrap();
    if is_right {
        saver.join().unwrap();
    }
}

fn main() {
    let words: Vec<String> = env::args().collect();
    let test = match words[1].as_str() {
        "lost_update" => lost_update,
        "check_then_act" => check_then_act,
        "opposite_orders" => opposite_orders,
        "atomics" => atomics,
        "lost_wakeup" => lost_wakeup,
        "early_exit" => early_exit,
        other => panic!("unknown test {other}"),
    };
    test(words[2] == "right");
}
