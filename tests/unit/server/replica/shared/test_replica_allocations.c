/* test_replica_allocations.c: commands take no memory of their own: what is allocated in a turn does not
 * depend on how many commands come in it. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef __has_feature
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED 1
#endif
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED 1
#endif

static uint64_t allocations;

#ifndef IS_SANITIZED
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *memory, size_t size);

void *malloc(size_t size)
{
    allocations++;
    return __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    allocations++;
    return __libc_calloc(count, size);
}

void *realloc(void *memory, size_t size)
{
    allocations++;
    return __libc_realloc(memory, size);
}
#endif

enum { ROUNDS = 20, FEW = 10, MANY = 30 };

enum kind { READS, WRITES, WRITES_AND_READS };

static void send_command(struct cluster_client *client, enum kind kind, int number, char *expected)
{
    char line[100];
    if (kind != READS) {
        (void)snprintf(line, sizeof line, "SET user:%026d v", number);
        cluster_send(client, line);
        strcat(expected, "+OK\r\n");
    }
    if (kind != WRITES) {
        (void)snprintf(line, sizeof line, "GET user:%026d", number);
        cluster_send(client, line);
        strcat(expected, "$1\r\nv\r\n");
    }
}

/* So many rounds of pipelines; how many allocations they cost. */
static uint64_t run_rounds(struct cluster_client *client, enum kind kind, int commands)
{
    uint64_t before = allocations;
    for (int round = 0; round < ROUNDS; round++) {
        char expected[2048] = "";
        for (int i = 0; i < commands; i++) {
            send_command(client, kind, i, expected);
        }
        cluster_expect(client, expected);
    }
    return allocations - before;
}

static void assert_costs_nothing(enum kind kind)
{
#ifdef IS_SANITIZED
    (void)kind, (void)run_rounds, (void)allocations;
    skip();
#else
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    (void)run_rounds(client, WRITES, MANY); /* all keys are there ... */
    (void)run_rounds(client, kind, MANY);   /* ... and all buffers */
    uint64_t few = run_rounds(client, kind, FEW);
    uint64_t many = run_rounds(client, kind, MANY);
    assert_true(few > 0); /* they are counted: there are turns and messages */
    if (many >= few + ROUNDS * (MANY - FEW) / 2) {
        fail_msg("%d commands: %llu allocations, %d commands: %llu", ROUNDS * FEW, (unsigned long long)few,
                 ROUNDS * MANY, (unsigned long long)many);
    }
    cluster_destroy(cluster);
#endif
}

TEST(test_reads_allocate_nothing)
{
    assert_costs_nothing(READS);
}

TEST(test_writes_allocate_nothing)
{
    assert_costs_nothing(WRITES);
}

/* A read behind a write rides in its entry. */
TEST(test_riding_reads_allocate_nothing)
{
    assert_costs_nothing(WRITES_AND_READS);
}

/* The leader keeps its latest entries, and counts only the bytes that they use. */
TEST(test_a_small_entry_keeps_little_memory)
{
#ifdef IS_SANITIZED
    skip();
#else
    enum { ENTRIES = 50 * ROUNDS, ENTRY_BYTES_MAX = 500 };
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    (void)run_rounds(client, WRITES, 1);
    const size_t before = mallinfo2().uordblks;
    for (int i = 0; i < ENTRIES / ROUNDS; i++) {
        (void)run_rounds(client, WRITES, 1);
    }
    assert_in_range(mallinfo2().uordblks, 0, before + (size_t)ENTRIES * ENTRY_BYTES_MAX);
    cluster_destroy(cluster);
#endif
}
