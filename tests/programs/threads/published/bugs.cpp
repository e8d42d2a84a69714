// Small programs with the mechanisms of published bugs. The first argument names one, and a second corrects it.
#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <pthread.h>
#include <set>
#include <string>
#include <thread>
#include <vector>

static bool corrected;

// RocksDB, pull request 1552: a reader of statistics and a thread that exits take two locks in opposite order.
struct Statistics {
    std::mutex merge_lock, threads_lock;
    std::set<std::atomic<long> *> live;
    long merged = 0;

    void work() {
        std::atomic<long> own{0};
        { std::lock_guard<std::mutex> threads(threads_lock); live.insert(&own); }
        for (int i = 0; i < 50; i++)
            own++;
        std::lock_guard<std::mutex> threads(threads_lock), merge(merge_lock);
        merged += own;
        live.erase(&own);
    }

    long total() {
        std::unique_lock<std::mutex> merge(merge_lock);
        long sum = merged;
        if (corrected)
            merge.unlock();
        std::lock_guard<std::mutex> threads(threads_lock);
        for (auto *own : live)
            sum += *own;
        return sum;
    }
};

static bool rocksdb() {
    Statistics statistics;
    std::vector<std::thread> threads;
    for (int i = 0; i < 3; i++)
        threads.emplace_back([&] { statistics.work(); });
    threads.emplace_back([&] { for (int i = 0; i < 3; i++) statistics.total(); });
    for (auto &thread : threads)
        thread.join();
    return statistics.total() == 150;
}

// Jubatus, pull request 200 of jubatus_core: a reader takes its lock again, and a writer waits in between.
struct Table {
    pthread_rwlock_t lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
    std::map<int, int> rows;

    size_t size() {
        pthread_rwlock_rdlock(&lock);
        const size_t size = rows.size();
        pthread_rwlock_unlock(&lock);
        return size;
    }

    size_t neighbours(int key) {
        pthread_rwlock_rdlock(&lock);
        const size_t found = rows.count(key) + (corrected ? rows.size() : size());
        pthread_rwlock_unlock(&lock);
        return found;
    }

    void add(int key) {
        pthread_rwlock_wrlock(&lock);
        rows[key] = key;
        pthread_rwlock_unlock(&lock);
    }
};

static bool jubatus() {
    Table table;
    std::thread reader([&] { for (int i = 0; i < 20; i++) table.neighbours(i); });
    std::thread writer([&] { for (int i = 0; i < 5; i++) table.add(i); });
    reader.join();
    writer.join();
    return table.size() == 5;
}

// The Forgotten Server, pull request 239 of a fork: the shutdown changes a predicate without its mutex.
struct Reactor {
    std::mutex mutex;
    std::condition_variable wakes;
    std::deque<std::function<void()>> inbox;
    std::atomic<bool> ended{false};

    void run() {
        for (;;) {
            std::unique_lock<std::mutex> lock(mutex);
            wakes.wait(lock, [&] { return !inbox.empty() || ended; });
            if (inbox.empty())
                return;
            auto task = std::move(inbox.front());
            inbox.pop_front();
            lock.unlock();
            task();
        }
    }

    void send(std::function<void()> task) {
        { std::lock_guard<std::mutex> lock(mutex); inbox.push_back(std::move(task)); }
        wakes.notify_one();
    }

    void shut_down() {
        std::unique_lock<std::mutex> lock(mutex, std::defer_lock);
        if (corrected)
            lock.lock();
        ended = true;
        wakes.notify_all();
    }
};

static bool reactor() {
    Reactor reactor;
    int done = 0;
    std::thread loop([&] { reactor.run(); });
    for (int i = 0; i < 3; i++)
        reactor.send([&] { done++; });
    reactor.shut_down();
    loop.join();
    return done == 3;
}

int main(int count, char **words) {
    const std::map<std::string, bool (*)()> bugs = {{"rocksdb", rocksdb}, {"jubatus", jubatus}, {"reactor", reactor}};
    corrected = count > 2;
    return !bugs.at(words[1])();
}
