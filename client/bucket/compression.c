/* compression.c: see compression.h. */
#include "compression.h"

#include "allocate.h"
#include "backup_writer.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zstd.h>

enum { BLOCK_BYTES = 1 << 20, LEVEL = 1 }; /* the fastest: a node may share the machine */

struct conversion {
    struct bucket_work *work;
    const char *from;
    ZSTD_CCtx *packer; /* one of these two */
    ZSTD_DCtx *unpacker;
    struct backup_writer *writer; /* NULL: it goes to the socket */
    int socket;
    uint64_t bytes;
    uint8_t *input, *output;
    bool is_whole; /* the frame has ended */
};

static enum storage_status convert_block(struct conversion *run, size_t size, bool is_last)
{
    ZSTD_inBuffer in = {run->input, size, 0};
    enum storage_status status = STORAGE_OK;
    for (bool has_more = true; has_more && status == STORAGE_OK;) {
        ZSTD_outBuffer out = {run->output, BLOCK_BYTES, 0};
        const size_t left = run->packer != NULL ? ZSTD_compressStream2(run->packer, &out, &in,
                                                                       is_last ? ZSTD_e_end : ZSTD_e_continue)
                                                : ZSTD_decompressStream(run->unpacker, &out, &in);
        if (ZSTD_isError(left)) {
            return storage_fail(&run->work->error, STORAGE_CORRUPT, "%s is damaged: %s", basename(run->from),
                                ZSTD_getErrorName(left));
        }
        run->is_whole = left == 0;
        has_more = in.pos < in.size || (left != 0 && out.pos > 0);
        run->bytes += out.pos;
        status = run->writer != NULL ? backup_writer_add(run->writer, run->output, out.pos, &run->work->error)
                 : run->socket >= 0  ? rclone_feed(run->work, run->socket, run->output, out.pos)
                                     : STORAGE_OK;
    }
    return status;
}

static enum storage_status convert_blocks(struct conversion *run, int file, uint64_t size)
{
    struct bucket_work *work = run->work;
    const uint64_t quiet_until_ms = deadline_clock_ms() + PROGRESS_LINE_MS;
    const char *phase = run->packer != NULL ? "compressing" : "decompressing";
    enum storage_status status = STORAGE_OK;
    for (uint64_t at = 0; at < size && status == STORAGE_OK; at += BLOCK_BYTES) {
        const size_t count = (size_t)min_u64(size - at, BLOCK_BYTES);
        status = storage_read_at(file, run->input, count, at, run->from, &work->error);
        status = status == STORAGE_OK ? convert_block(run, count, at + count == size) : status;
        status = status == STORAGE_OK ? bucket_work_go_on(work) : status;
        if (deadline_clock_ms() >= quiet_until_ms) {
            progress_show(&work->progress, deadline_clock_ms(), phase, "%s %s: %u%%", phase,
                          basename(run->from), progress_percent(at, size));
        }
    }
    return status != STORAGE_OK || run->is_whole
               ? status
               : storage_fail(&work->error, STORAGE_CORRUPT, "%s is cut short", basename(run->from));
}

static enum storage_status convert(struct conversion *run, const char *to)
{
    struct storage_error *error = &run->work->error;
    struct stat information = {0};
    const int file = open(run->from, O_RDONLY | O_CLOEXEC);
    enum storage_status status = file < 0 || fstat(file, &information) != 0
                                     ? storage_fail_errno(error, run->from, "open the file")
                                 : to != NULL ? backup_writer_create(to, &run->writer, error)
                                              : STORAGE_OK;
    run->input = allocate(BLOCK_BYTES);
    run->output = allocate(BLOCK_BYTES);
    status = status == STORAGE_OK ? convert_blocks(run, file, (uint64_t)information.st_size) : status;
    status = status == STORAGE_OK && to != NULL ? backup_writer_finish(run->writer, error) : status;
    free(run->output);
    free(run->input);
    backup_writer_destroy(run->writer);
    storage_close_file(file);
    (void)ZSTD_freeCCtx(run->packer);
    (void)ZSTD_freeDCtx(run->unpacker);
    return status;
}

static enum storage_status pack(struct conversion *run, const char *to)
{
    run->packer = ZSTD_createCCtx();
    if (run->packer == NULL) {
        return BUCKET_FAIL(run->work, "out of memory");
    }
    (void)ZSTD_CCtx_setParameter(run->packer, ZSTD_c_compressionLevel, LEVEL);
    (void)ZSTD_CCtx_setParameter(run->packer, ZSTD_c_checksumFlag, 1);
    return convert(run, to);
}

enum storage_status compression_pack(struct bucket_work *work, const char *from, const char *to)
{
    return pack(&(struct conversion){.work = work, .from = from}, to);
}

enum storage_status compression_stream(struct bucket_work *work, const char *from, int socket,
                                       uint64_t *bytes)
{
    struct conversion run = {.work = work, .from = from, .socket = socket};
    const enum storage_status status = pack(&run, NULL);
    *bytes = run.bytes;
    return status;
}

size_t compression_unpack_beginning(const void *frame, size_t size, void *to, size_t room)
{
    ZSTD_DCtx *unpacker = ZSTD_createDCtx();
    ZSTD_inBuffer in = {frame, size, 0};
    ZSTD_outBuffer out = {to, room, 0};
    const bool is_sound = unpacker != NULL && !ZSTD_isError(ZSTD_decompressStream(unpacker, &out, &in));
    (void)ZSTD_freeDCtx(unpacker);
    return is_sound ? out.pos : 0;
}

enum storage_status compression_unpack(struct bucket_work *work, const char *from, const char *to)
{
    struct conversion run = {.work = work, .from = from, .unpacker = ZSTD_createDCtx()};
    return run.unpacker == NULL ? BUCKET_FAIL(work, "out of memory") : convert(&run, to);
}
