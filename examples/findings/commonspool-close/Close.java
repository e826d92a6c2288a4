import org.apache.commons.pool2.BasePooledObjectFactory;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.impl.DefaultPooledObject;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;

// commonspool-close ROUNDS: closes an exhausted pool while another thread borrows from it.
public class Close extends BasePooledObjectFactory<Object> {
  @Override
  public Object create() {
    return new Object();
  }

  @Override
  public PooledObject<Object> wrap(Object object) {
    return new DefaultPooledObject<>(object);
  }

  static void borrow(GenericObjectPool<Object> pool) {
    try {
      pool.borrowObject();
    } catch (Exception expected) {
      // A closed pool refuses a new borrower, and interrupts one that waits.
    }
  }

  public static void main(String[] arguments) throws Exception {
    var config = new GenericObjectPoolConfig<Object>();
    config.setJmxEnabled(false);
    config.setMaxTotal(1);
    for (int round = 0; round < Integer.parseInt(arguments[0]); ++round) {
      var pool = new GenericObjectPool<>(new Close(), config);
      var object = pool.borrowObject();
      var borrower = new Thread(() -> borrow(pool));
      borrower.start();
      pool.close();
      pool.returnObject(object);
      borrower.join(3_000);
      if (!borrower.isAlive()) continue;
      System.err.printf(
          "a borrower still waits for a closed pool in round %d; %d active, %d waiting%n",
          round, pool.getNumActive(), pool.getNumWaiters());
      System.exit(1);
    }
  }
}
