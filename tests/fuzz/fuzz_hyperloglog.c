/* fuzz_hyperloglog.c: any bytes as the registers of a HyperLogLog (libFuzzer). Clients may SET them.
 *
 * Nobody reads or writes beyond an end. A value that is taken for a whole one stays that when elements are
 * added, has the registers that it should have, and says the same when it becomes dense.
 *
 * Build and run: clang -g -O1 -fsanitize=fuzzer,address,undefined -Iserver/commands
 * tests/fuzz/fuzz_hyperloglog.c server/state/commands/strings/hyperloglog.c -lm
 */
#include "hyperloglog.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ELEMENTS = 20 };

static const uint8_t MAGIC[4] = {'H', 'Y', 'L', 'L'};

static void check(bool holds)
{
    if (!holds) {
        abort();
    }
}

static uint64_t count(struct hyperloglog *sketch)
{
    uint64_t estimate;
    hyperloglog_forget_estimate(sketch);
    check(hyperloglog_has_head(sketch->bytes, sketch->size));
    check(hyperloglog_count(sketch->bytes, sketch->size, &estimate));
    return estimate;
}

static void change(struct hyperloglog *sketch, const uint8_t *seed, size_t seed_size)
{
    uint8_t wanted[HYPERLOGLOG_REGISTERS] = {0}, more[HYPERLOGLOG_REGISTERS] = {0};
    check(hyperloglog_collect(wanted, sketch->bytes, sketch->size));
    for (size_t i = 0; i < ELEMENTS && i < seed_size; i++) {
        (void)hyperloglog_add(sketch, seed, i);
        more[(seed[i] * 64u + i) % HYPERLOGLOG_REGISTERS] = (uint8_t)(1 + seed[i] % 51);
    }
    check(hyperloglog_collect(wanted, sketch->bytes, sketch->size)); /* none became lower */
    hyperloglog_raise(sketch, more);
    uint8_t found[HYPERLOGLOG_REGISTERS] = {0};
    check(hyperloglog_collect(found, sketch->bytes, sketch->size));
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        check(found[i] == (wanted[i] > more[i] ? wanted[i] : more[i]));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* data: the value but for its "HYLL", which would only keep the fuzzer out */
    uint8_t *value = malloc(size + 4);
    struct hyperloglog sketch;
    check(value != NULL);
    memcpy(value, MAGIC, sizeof MAGIC);
    memcpy(value + 4, data, size);
    if (hyperloglog_has_head(value, size + 4) && hyperloglog_open(&sketch, value, size + 4)) {
        change(&sketch, data, size);
        const uint64_t estimate = count(&sketch);
        hyperloglog_make_dense(&sketch);
        check(count(&sketch) == estimate);
    }
    free(value);
    return 0;
}
