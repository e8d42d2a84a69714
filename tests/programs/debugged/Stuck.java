import java.io.FileOutputStream;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;

/** Its threads get stuck. The comments name the lines that their stacks have. */
class Stuck
{
    static final ReentrantLock pool = new ReentrantLock();
    static volatile boolean stops;

    static void borrow(boolean waits)
    {
        if (waits)
            pool.lock(); // lock
    }

    static void work(boolean waits)
    {
        borrow(waits); // work
    }

    static class Table
    {
        static int rows = count(); // rows

        static int count()
        {
            synchronized (pool) {
                return 1;
            } // monitor
        }
    }

    static int query()
    {
        return Table.rows; // query
    }

    static void spin()
    {
        while (!stops) {
        }
    }

    static void save(String name) throws IOException
    {
        try (var out = new FileOutputStream(name, true)) {
            out.write(1); // write
        }
    }

    public static void main(String[] words) throws Exception
    {
        if (words[0].equals("spin"))
            spin();
        if (words[0].equals("save")) {
            save("journal"); // save
            return;
        }
        pool.lock();
        Executors.newSingleThreadExecutor().submit(() -> {});
        for (int i = 0; i < 20000; i++)
            work(i < 0);
        for (int i = 0; i < 3; i++)
            new Thread(() -> work(true)).start(); // lambda
        synchronized (pool) {
            new Thread(Stuck::query).start();
            Thread.sleep(1000000); // sleep
        }
    }
}
