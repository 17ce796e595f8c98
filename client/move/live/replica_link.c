/* replica_link.c: see replica_link.h. */
#include "replica_link.h"

#include "minimum.h"
#include "scratch_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    LINE_BYTES = 512,
    ID_SIZE = POSITION_ID_BYTES - 1, /* also of the mark that ends a diskless copy */
    ACK_MS = 100,
    RETRY_MS = 500,
    WATCH_MS = 300,
    PING_MS_MAX = 12000, /* a primary sends one every 10 s, by default */
    SILENCE_MS_MAX = 60000,
    READ_BYTES = 1 << 20,
    FREED_BYTES = 8 << 20,
};

static const char *name_of_psync(const struct move *move)
{
    return move_has(move, OPTION_PSYNC_AS) ? move_option(move, OPTION_PSYNC_AS) : "PSYNC";
}

/* A server that has PSYNC misses its arguments, before it looks at permissions. So ACL DRYRUN tells those. */
bool replica_link_is_refused(struct wire *primary, const struct node_access *access)
{
    const char *name = name_of_psync(primary->move), *said = answer_text(wire_ask(primary, "%s", name));
    if (strcasestr(said, "unknown") != NULL || strcasestr(said, "support") != NULL ||
        strstr(said, "NOPERM") != NULL) {
        return !primary->is_broken;
    }
    const char *user = access->user != NULL ? access->user : "default";
    return wire_ask(primary, "ACL DRYRUN %s %s ? -1", user, name)->type == ANSWER_STRING;
}

void replica_link_init(struct replica_link *link, const struct shard *shard)
{
    *link = (struct replica_link){.shard = shard, .lock = PTHREAD_MUTEX_INITIALIZER};
    wire_init(&link->wire, shard->redis->move);
    wire_init(&link->watch.wire, shard->redis->move);
}

static void await_bytes(struct wire *wire)
{
    const struct deadline deadline = deadline_in(SILENCE_MS_MAX, -1);
    while (!wire->is_broken && !wire_read(wire, ACK_MS)) {
        if (deadline_remaining_ms(&deadline) == 0) {
            wire_break(wire, "it has sent nothing for a minute");
        }
    }
}

/* Empty lines keep the connection alive. The line is empty if the wire breaks. */
static void read_line(struct wire *wire, char line[LINE_BYTES])
{
    struct byte_buffer *input = &wire->connection.reader.input;
    size_t size = 0;
    while (!wire->is_broken && size + 1 < LINE_BYTES) {
        if (byte_buffer_size(input) == 0) {
            await_bytes(wire);
            continue;
        }
        line[size] = (char)*byte_buffer_front(input);
        byte_buffer_consume(input, 1);
        if (line[size] == '\n' && size > 0) {
            break;
        }
        size += line[size] != '\n' && line[size] != '\r';
    }
    line[wire->is_broken ? 0 : size] = '\0';
}

/* It names no port, so Sentinel cannot promote it. Without a version, Valkey 9 holds newer data back. */
static void ask_to_sync(struct replica_link *link, bool continues, char line[LINE_BYTES])
{
    struct wire *wire = &link->wire;
    const char *name = name_of_psync(wire->move);
    (void)shard_open(link->shard, wire);
    (void)wire_ask(wire, "REPLCONF capa eof capa psync2");
    (void)wire_ask(wire, "REPLCONF version 9.0.0");
    if (continues) {
        wire_add(wire, "%s %s %lu", name, link->id, link->offset + 1);
    } else {
        wire_add(wire, "%s ? -1", name);
    }
    wire_send(wire);
    read_line(wire, line);
}

/* Tries until it succeeds. False: a copy comes first. */
static bool connect_as_replica(struct replica_link *link, bool continues)
{
    struct wire *wire = &link->wire;
    for (bool has_told = false;; move_sleep(RETRY_MS)) {
        char line[LINE_BYTES], *rest = line;
        ask_to_sync(link, continues, line);
        const struct argument word = argument_of_text(strsep(&rest, " "));
        if (continues && word_is_among(word, "+CONTINUE")) {
            pthread_mutex_lock(&link->lock);
            if (rest != NULL) {
                (void)snprintf(link->id, sizeof link->id, "%.40s", rest);
            }
            pthread_mutex_unlock(&link->lock);
            return true;
        }
        if (word_is_among(word, "+FULLRESYNC") && rest != NULL && strlen(rest) > ID_SIZE) {
            memcpy(link->offer.id, rest, ID_SIZE);
            link->offer.place.offset = strtoull(rest + ID_SIZE, NULL, 10);
            return false;
        }
        if (!wire->is_broken && !word_is_among(word, "-NOMASTERLINK -LOADING -MASTERDOWN -BUSY")) {
            MOVE_FAIL(wire->move,
                      "%s refuses PSYNC. Continue with --by-scan or --psync-as NAME, or open kvd again with "
                      "--abort. It said: %s %s",
                      wire->name, line, rest != NULL ? rest : "");
        }
        wire_break(wire, line);
        if (wire->is_denied) {
            wire_require(wire);
        }
        if (!has_told) {
            move_say(wire->move, "waiting", "Waiting for %s", wire->error);
            has_told = true;
        }
    }
}

/* ---- the copy ---- */

/* "$SIZE", or "$EOF:" and a mark that follows the file. */
static bool receive_copy(struct replica_link *link, int fd)
{
    struct wire *wire = &link->wire;
    struct byte_buffer *input = &wire->connection.reader.input;
    char line[LINE_BYTES] = {0};
    read_line(wire, line);
    const char *mark = strncmp(line, "$EOF:", 5) == 0 ? line + 5 : NULL;
    const uint64_t size = strtoull(line + 1, NULL, 10);
    if (line[0] != '$') {
        wire_break(wire, line);
    }
    for (link->copy_bytes = 0; !wire->is_broken; await_bytes(wire)) {
        struct argument part = argument_of_buffer(input);
        const uint8_t *end =
            mark != NULL && part.size > 0 ? memmem(part.bytes, part.size, mark, ID_SIZE) : NULL;
        part.size = mark == NULL  ? min_u64(part.size, size - link->copy_bytes)
                    : end != NULL ? (size_t)(end - part.bytes)
                                  : part.size - min_u64(part.size, ID_SIZE);
        scratch_file_append(wire->move, fd, part);
        byte_buffer_consume(input, part.size + (end != NULL ? ID_SIZE : 0));
        link->copy_bytes += part.size;
        if (mark != NULL ? end != NULL : link->copy_bytes == size) {
            return true;
        }
    }
    return false;
}

struct argument replica_link_copy(struct replica_link *link, struct position *from)
{
    struct move *move = link->wire.move;
    for (;; move_sleep(RETRY_MS)) {
        const int fd = scratch_file_open(move);
        if (link->wire.is_broken) {
            (void)connect_as_replica(link, false);
        }
        if (receive_copy(link, fd)) {
            *from = link->offer;
            return scratch_file_map(move, fd);
        }
        close(fd);
        move_say(move, "waiting", "The copy broke off, and starts again. If that repeats, see the log of %s",
                 link->wire.error);
    }
}

/* ---- the commands ---- */

/* After a diskless copy, no command comes before an ACK. primary_watch.h says why that is a byte short. */
static void receive_commands(struct replica_link *link)
{
    struct wire *wire = &link->wire;
    struct byte_buffer *input = &wire->connection.reader.input;
    bool is_stopping = false;
    for (uint64_t heard_ms = deadline_clock_ms(), acked_ms = 0, watched_ms = 0; !wire->is_broken;
         (void)wire_read(wire, ACK_MS)) {
        const struct argument bytes = argument_of_buffer(input);
        const uint64_t now_ms = deadline_clock_ms();
        const bool is_asked = bytes.size > 0 && memmem(bytes.bytes, bytes.size, "GETACK", 6) != NULL;
        scratch_file_append(wire->move, link->spool, bytes);
        link->offset += bytes.size;
        heard_ms = bytes.size > 0 ? now_ms : heard_ms;
        bytes_clear(input);
        link->is_connected = now_ms - heard_ms < PING_MS_MAX;
        if (now_ms - max_u64(heard_ms, watched_ms) >= WATCH_MS) {
            is_stopping = primary_watch_look(&link->watch, link->shard->redis, &wire->connection.peer);
            watched_ms = deadline_clock_ms();
        }
        is_stopping &= bytes.size == 0;
        if (now_ms - heard_ms > SILENCE_MS_MAX) {
            wire_break(wire, "it has sent nothing for a minute");
        } else if (is_asked || now_ms - acked_ms >= ACK_MS) {
            wire_add(wire, "REPLCONF ACK %lu", link->offset - (link->offset > 0 && !is_stopping));
            wire_send(wire);
            acked_ms = now_ms;
        }
    }
}

static void *run_thread(void *context)
{
    struct replica_link *link = context;
    while (!link->wire.is_broken || connect_as_replica(link, true)) {
        receive_commands(link);
        link->is_connected = false;
    }
    link->has_ended = true;
    return NULL;
}

void replica_link_start(struct replica_link *link, const struct position *from)
{
    memcpy(link->id, from->id, sizeof link->id);
    link->offset = from->place.offset;
    link->has_ended = false;
    link->spool = scratch_file_open(link->wire.move);
    link->spool_read = 0;
    link->thread = move_start_thread(link->wire.move, run_thread, link);
}

bool replica_link_read(struct replica_link *link, struct byte_buffer *to, char id[POSITION_ID_BYTES])
{
    const bool has_ended = link->has_ended;
    const ssize_t size =
        pread(link->spool, byte_buffer_reserve(to, READ_BYTES), READ_BYTES, (off_t)link->spool_read);
    if (size < 0) {
        MOVE_FAIL(link->wire.move, "cannot read the spool: %s", strerror(errno));
    }
    byte_buffer_commit(to, (size_t)size);
    const uint64_t freed = link->spool_read - link->spool_read % FREED_BYTES;
    link->spool_read += (size_t)size;
    if (link->spool_read >= freed + FREED_BYTES) {
        (void)fallocate(link->spool, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)freed, FREED_BYTES);
    }
    pthread_mutex_lock(&link->lock);
    memcpy(id, link->id, sizeof link->id); /* a new ID covers the older bytes too */
    pthread_mutex_unlock(&link->lock);
    if (size == 0 && has_ended) {
        pthread_join(link->thread, NULL);
        close(link->spool);
    }
    return size > 0 || !has_ended;
}
