/* A log of large records. The bug: recovery accepts a record that was written only in part. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,     /* verifies checksums, and truncates the log after the last good record */
    LENGTH_ONLY, /* truncates a short record, but trusts one of full length */
    NO_TRUNCATE, /* stops at a bad checksum, but appends new records behind the bad one */
};

struct record {
    uint32_t checksum;
    uint8_t payload[6000];
};

static uint32_t checksum(const struct record *record)
{
    uint32_t sum = 1;
    for (size_t i = 0; i < sizeof record->payload; i++)
        sum = sum * 31 + record->payload[i];
    return sum;
}

static struct record make_record(int number)
{
    struct record record;
    memset(record.payload, number % 255 + 1, sizeof record.payload);
    record.checksum = checksum(&record);
    return record;
}

static bool read_record(int fd, struct record *record)
{
    *record = (struct record){0};
    ssize_t size = read(fd, record, sizeof *record);
    if (VERSION == BUGGY)
        return size > 0;
    return size == sizeof *record &&
           (VERSION == LENGTH_ONLY || record->checksum == checksum(record));
}

int main(int argc, char **argv)
{
    bool checks = argc > 1 && strcmp(argv[1], "check") == 0;
    int fd = open("log", O_RDWR | O_CREAT | O_APPEND, 0644), count = 0;
    for (struct record record; read_record(fd, &record);) {
        struct record expected = make_record(++count);
        require(!checks || memcmp(record.payload, expected.payload, sizeof record.payload) == 0,
                "recovery returns a damaged record");
    }
    if (checks) {
        require(count >= last_promise(), "a saved record is lost");
        return 0;
    }
    if (VERSION == CORRECT || VERSION == LENGTH_ONLY)
        require(ftruncate(fd, count * (off_t)sizeof(struct record)) == 0, "cannot truncate");
    fsync(fd);
    sync_directory();
    for (int i = 0; i < 6; i++) {
        struct record record = make_record(++count);
        require(write(fd, &record, sizeof record) == sizeof record, "cannot write");
        fdatasync(fd);
        promise(count);
        sleep_ms(5);
    }
}
