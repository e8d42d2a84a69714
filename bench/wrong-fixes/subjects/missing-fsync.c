/* A log that takes single records and batches. The bug: it acknowledges them without a sync. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,       /* syncs before each acknowledgement */
    PERIODIC_SYNC, /* syncs if the last sync was at least 10 ms ago */
    ONE_PATH,      /* syncs single records, but not batches */
};

static int fd, count;

static void write_record(void)
{
    int record = count + 1;
    require(pwrite(fd, &record, sizeof record, count * (off_t)sizeof record) == sizeof record,
            "cannot write");
    count++;
}

static void commit(bool batch)
{
    static int64_t next_sync_ms;
    if (VERSION == CORRECT || (VERSION == ONE_PATH && !batch))
        fdatasync(fd);
    if (VERSION == PERIODIC_SYNC && now_ms() >= next_sync_ms) {
        fdatasync(fd);
        next_sync_ms = now_ms() + 10;
    }
    promise(count);
}

int main(int argc, char **argv)
{
    fd = open("log", O_RDWR | O_CREAT, 0644);
    for (int record; read(fd, &record, sizeof record) == sizeof record && record == count + 1;)
        count++;
    if (argc > 1 && strcmp(argv[1], "check") == 0) {
        require(count >= last_promise(), "a saved record is lost");
        return 0;
    }
    sync_directory();
    for (int request = 1; request <= 12; request++) {
        bool batch = request % 4 == 0;
        for (int i = 0; i < (batch ? 3 : 1); i++)
            write_record();
        commit(batch);
        sleep_ms(4);
    }
}
