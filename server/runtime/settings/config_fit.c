/* config_fit.c: defaults that depend on the machine: map sizes, buffers, threads. What was set stays. */
#include "config_internal.h"
#include "minimum.h"
#include "process_memory.h"
#include "processors.h"

#include <sys/mman.h>

#define MIB (UINT64_C(1) << 20)

/* True if this much address space can be had. Nothing is used of it. */
static bool address_space_has(uint64_t bytes)
{
    void *place = mmap(NULL, (size_t)bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (place == MAP_FAILED) {
        return false;
    }
    (void)munmap(place, (size_t)bytes);
    return true;
}

static bool is_default(const struct config *config, const struct setting *setting)
{
    return config->origins[setting - config_table_of(config)->rows] == NULL;
}

bool config_is_set(const struct config *config, const char *name)
{
    return !is_default(config, config_find_in(config_table_of(config), name));
}

void config_fit_size(struct config *config, const char *name, uint64_t most)
{
    const struct setting *setting = config_find_in(config_table_of(config), name);
    uint64_t *size = config_number(config, setting);

    if (is_default(config, setting) && *size > most) {
        *size = most > setting->min ? most : setting->min;
    }
}

/* Where address space is scarce (ulimit -v, thread sanitizer), map sizes that nobody has set shrink until
 * there is room for twice as much. Sizes that were set are not touched: they fail at the start, with a
 * reason. */
static void fit_address_space(struct config *config)
{
    static const char *const names[] = {"data-map-size", "log-map-size"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct setting *setting = config_find_setting(names[i]);
        uint64_t *size = config_number(config, setting);

        if (!is_default(config, setting)) {
            continue;
        }
        while (*size / 2 >= setting->min && !address_space_has(2 * *size)) {
            *size /= 2;
        }
    }
}

/* Three quarters of the memory above `from`. */
static uint64_t most_of(uint64_t memory_bytes, uint64_t from)
{
    return memory_bytes > from ? (memory_bytes - from) / 4 * 3 : 0;
}

/* Small nodes need room for what any release took: half a million elements, or 64 MiB. Larger ones leave
 * more for their clients. */
static uint64_t choose_request_bytes(uint64_t memory_bytes)
{
    const uint64_t of_small = min_u64(32 * MIB + most_of(memory_bytes, 256 * MIB), 384 * MIB);
    return max_u64(of_small, most_of(memory_bytes, 512 * MIB));
}

/* One request gets its share first. Clients get parts of the rest, and pending-bytes counts several times:
 * server/replica/README.md has the sum. */
void config_fit_memory(struct config *config, uint64_t memory_bytes)
{
    enum { MEMORY_PARTS = 32, PIPELINE_PARTS = 8, PENDING_PARTS = 20, INPUT_PARTS = 10 };
    const uint64_t part = memory_bytes / MEMORY_PARTS / MIB * MIB;

    config_fit_size(config, "write-buffer-bytes", min_u64(part, config->data_map_bytes / MEMORY_PARTS));
    config_fit_size(config, "checkpoint-log-bytes", min_u64(part, config->log_map_bytes / 4));
    config_fit_size(config, "pipeline-memory", memory_bytes / PIPELINE_PARTS / MIB * MIB);
    config_fit_size(config, "request-memory", choose_request_bytes(memory_bytes) / MIB * MIB);
    const uint64_t rest_mib =
        (memory_bytes - min_u64(config->replica.request_bytes_max, memory_bytes / 4 * 3)) / MIB;
    config_fit_size(config, "pending-bytes",
                    max_u64(rest_mib / PENDING_PARTS * MIB, config->replica.client_pending_bytes_max));
    config_fit_size(config, "client-memory",
                    max_u64(rest_mib / INPUT_PARTS, 32) * MIB); /* a request of 16 MiB fits */
}

/* The other half is for the thread that carries out commands, for those of the disk, and for the kernel. Four
 * keep up with the first: a command takes their time up to twice as long as its own. On two processors they
 * gain nothing. */
static uint64_t choose_io_threads(uint64_t processors)
{
    enum { PROCESSORS_LEAST = 4, IO_THREADS_MOST = 4 };
    if (processors < PROCESSORS_LEAST) {
        return 0;
    }
    return processors / 2 < IO_THREADS_MOST ? processors / 2 : IO_THREADS_MOST;
}

void config_fit_processors(struct config *config, uint64_t processors)
{
    if (is_default(config, config_find_setting("io-threads"))) {
        config->io_threads = choose_io_threads(processors);
    }
}

void config_fit_machine(struct config *config)
{
    config->disk_reserve_starts_small = !config_is_set(config, "disk-reserve");
    fit_address_space(config);
    config_fit_memory(config, process_memory_limit_bytes());
    config_fit_processors(config, processors_usable());
}
