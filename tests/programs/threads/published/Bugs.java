// Small programs with the mechanisms of published bugs. The first argument names one, and a second corrects it.
import java.util.concurrent.locks.ReentrantReadWriteLock;

public class Bugs {
    static boolean corrected;

    // Pulsar, pull request 7841: a subscription and its dispatcher call each other from synchronized methods.
    static class Subscription {
        final Object dispatcher = new Object();
        volatile int consumers, entries;

        synchronized void addConsumer() {
            synchronized (dispatcher) { consumers++; }
        }

        synchronized int delayed() { return consumers; }

        void entriesRead() {
            synchronized (dispatcher) { entries += corrected ? consumers : delayed(); }
        }
    }

    // Pulsar, issue 10767: a timer holds the tracker's lock and wants the consumer, which wants that lock.
    static class Consumer {
        final ReentrantReadWriteLock tracker = new ReentrantReadWriteLock();
        int unacknowledged;

        synchronized void receive() {
            tracker.writeLock().lock();
            unacknowledged++;
            tracker.writeLock().unlock();
        }

        synchronized void redeliver() { }

        void timeout() {
            tracker.writeLock().lock();
            unacknowledged = 0;
            if (!corrected)
                redeliver();
            tracker.writeLock().unlock();
            if (corrected)
                redeliver();
        }
    }

    public static void main(String[] words) throws InterruptedException {
        final boolean dispatches = words[0].equals("pulsar-dispatcher");
        final Subscription subscription = new Subscription();
        final Consumer consumer = new Consumer();
        corrected = words.length > 1;
        Thread one = new Thread() { public void run() {
            for (int i = 0; i < 10; i++)
                if (dispatches) subscription.addConsumer(); else consumer.receive();
        } };
        Thread other = new Thread() { public void run() {
            for (int i = 0; i < 10; i++)
                if (dispatches) subscription.entriesRead(); else consumer.timeout();
        } };
        one.start();
        other.start();
        one.join();
        other.join();
    }
}
