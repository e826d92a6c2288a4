// Two threads lose an update. The comments mark the lines of its report.
public class Racy {
  static final int ROUNDS = 100;
  static int counter;

  static void add() {
    int next = counter + 1;
    int digits = next % 10 + next / 10 % 10 + next / 100 % 10 + next / 1000 % 10;
    counter = next;  // the update
    digits++;
  }

  static void repeat() {
    for (int i = 0; i < ROUNDS; i++) {
      add();
      java.util.concurrent.locks.LockSupport.parkNanos(1_000_000);
    }
  }

  public static void main(String[] words) throws InterruptedException {
    Thread other = new Thread(Racy::repeat);
    other.start();
    repeat();
    other.join();
    if (counter != 2 * ROUNDS) throw new AssertionError("an update is lost");
  }
}
