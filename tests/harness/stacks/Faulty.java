// Two threads take two monitors in opposite orders.
public class Faulty {
  static void lockBoth(Object first, Object second) {
    synchronized (first) {
      java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
      synchronized (second) {
        System.out.println("no deadlock");
      }
    }
  }

  public static void main(String[] words) {
    Object journal = new Object();
    Object index = new Object();
    new Thread(() -> lockBoth(journal, index)).start();
    lockBoth(index, journal);
  }
}
